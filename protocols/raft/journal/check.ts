/** One run's check of Raft's invariants, on any backend. The first violation ends the check. */
import type { Anomaly, Verdict } from "../../../core/checker.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { RAFT_INVARIANTS } from "../breaches.ts";
import { RaftInvariants } from "./invariants.ts";
import type { JournalRecord, MemberId } from "./records.ts";
import { Violation } from "./violation.ts";

export class RaftCheck {
  readonly #invariants: RaftInvariants;
  /** Dates a violation for the report. No rule reads it. */
  readonly #now: () => Nanos;
  readonly #onViolation: ((violation: Violation) => void) | undefined;
  readonly #nodes = new Map<MemberId, NodeId>();
  #checked = 0;
  #violation: Violation | undefined;
  #brokenAt: Nanos = Number.POSITIVE_INFINITY;
  #endedBy: string | undefined;

  constructor(isOmniscient: boolean, now: () => Nanos, onViolation?: (violation: Violation) => void) {
    this.#invariants = new RaftInvariants({ isOmniscient, nameOf: this.nameOf });
    this.#now = now;
    this.#onViolation = onViolation;
  }

  get violation(): Violation | undefined {
    return this.#violation;
  }

  /** When the first rule was seen to break; infinite while none has. */
  get brokenAt(): Nanos {
    return this.#brokenAt;
  }

  get hasEnded(): boolean {
    return this.#endedBy !== undefined;
  }

  /** A node that was removed and added again has been several members. */
  readonly nameOf = (member: MemberId): string => {
    const node = this.#nodes.get(member);
    if (node === undefined) return `member ${member}`;
    const isOnly = [...this.#nodes.values()].filter((each) => each === node).length === 1;
    return isOnly ? node : `${node} (member ${member})`;
  };

  /** Returns the node on which the member was seen first. */
  place(member: MemberId, node: NodeId): NodeId {
    return this.#nodes.getOrInsert(member, node);
  }

  add(member: MemberId, record: JournalRecord, n: number): void {
    if (this.#violation !== undefined || this.#endedBy !== undefined) return;
    this.#checked++;
    try {
      this.#invariants.add(member, record, n);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.fail(error);
    }
  }

  fail(violation: Violation): void {
    if (this.#violation !== undefined) return;
    this.#violation = violation;
    this.#brokenAt = this.#now();
    this.#onViolation?.(violation);
  }

  /** The member and its disk are gone on purpose. */
  wiped(member: MemberId): void {
    this.#invariants.wiped(member);
  }

  /** `cause` destroys what was durable. Even a correct member may then break its promises, so the check ends. */
  forgets(cause: string): void {
    if (this.#violation === undefined) this.#endedBy ??= cause;
  }

  /** `more` adds to the explanation and the facts of a violation. */
  verdict(more?: Pick<Anomaly, "explanation" | "facts">): Verdict {
    const [violation, checked, checker] = [this.#violation, this.#checked, RAFT_INVARIANTS];
    if (violation === undefined) {
      const what = `Raft's invariants after a ${this.#endedBy}`;
      const why = "even a correct node may then forget its votes and its entries";
      return {
        checker,
        validity: checked > 0 ? "valid" : "unknown",
        reason: checked > 0 ? `${checked} steps kept every invariant of raft` : "no step was observed",
        checked,
        anomalies: [],
        ...(this.hasEnded && { notCompared: [{ what, why }] }),
      };
    }
    const { invariant: name, term, index, member, terms } = violation;
    const explanation = violation.explanation + (more?.explanation ?? "");
    const facts = { node: this.#nodes.get(member) ?? "", term, index, ...terms };
    return {
      checker,
      validity: "invalid",
      reason: `${name}: ${explanation}`,
      checked,
      anomalies: [
        { name, guarantee: `raft: ${name}`, explanation, witness: [], facts: { ...facts, ...more?.facts } },
      ],
      evidence: { time: this.#brokenAt, ...facts },
    };
  }
}
