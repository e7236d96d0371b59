/**
 * Hangs the invariants of raft on every node of a simulated cluster. The first violation is kept and ends the
 * watching: after it the observer's own picture no longer means anything.
 */

import type { SimulatedDisk } from "../../../cluster/simulator/files/disk.ts";
import type { Verdict } from "../../../core/checker.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { StateDigests } from "../kv/store.ts";
import type { Hashed, NodeObserver } from "../node/observer.ts";
import { RaftInvariants } from "../raft/invariants.ts";
import type { Configuration, Index, MemberId, RaftCore, Ready, Term } from "../raft/message.ts";
import { Violation } from "../raft/violation.ts";
import type { SiteWatch } from "./coverage.ts";
import type { GroundTruth } from "./ground-truth.ts";
import { KeyChronicle } from "./key-events.ts";
import { LogChronicle } from "./log-events.ts";
import type { Chronicle } from "./node-events.ts";
import type { RoundTrips } from "./round-trip.ts";

type Append = NonNullable<Ready["append"]>;

/** How many entries members may be apart while their difference can still be described. */
const REMEMBERED = 4_096;

/** In words. */
const PARTS: { readonly [part in keyof StateDigests]: string } = {
  keys: "keys or values",
  leases: "leases",
  alarms: "alarms",
  users: "users and permissions",
};

/** An append on its way to the disk: durable once the first `end` bytes of `path` are. */
interface Written {
  readonly append: Append;
  readonly path: string;
  readonly end: number;
}

export class InvariantWatch {
  readonly #invariants: RaftInvariants;
  readonly #now: () => Nanos;
  readonly #sites: SiteWatch;
  readonly #truth: GroundTruth;
  readonly #chronicle: Chronicle | undefined;
  readonly #roundTrips: RoundTrips | undefined;
  readonly #logs: LogChronicle | undefined;
  readonly #keys: KeyChronicle | undefined;
  readonly #nodes = new Map<MemberId, NodeId>();
  /** By member; oldest first. */
  readonly #writing = new Map<MemberId, Written[]>();
  /** For each member, how many bytes of its files have become durable since its start; kept for the chronicle only. */
  readonly #durable = new Map<MemberId, Map<string, number>>();
  /** Of the states after the latest entries, each by the first member that had it; by index, going round. */
  readonly #digests: { readonly index: Index; readonly digests: StateDigests }[] = [];
  #violation: { readonly violation: Violation; readonly time: Nanos } | undefined;
  /** The parts of the state in which two members were seen to differ. */
  #differing: readonly string[] = [];
  #checks = 0;
  /** The disk fault that has ended the watching. */
  #endedBy: string | undefined;

  constructor(
    maxInflight: number,
    now: () => Nanos,
    sites: SiteWatch,
    truth: GroundTruth,
    chronicle?: Chronicle,
    roundTrips?: RoundTrips,
  ) {
    this.#roundTrips = roundTrips;
    this.#invariants = new RaftInvariants({ maxInflight, nameOf: (member) => this.#describe(member) });
    this.#now = now;
    this.#sites = sites;
    this.#truth = truth;
    this.#chronicle = chronicle;
    this.#keys = chronicle && new KeyChronicle((node, kind, detail) => chronicle.note(node, kind, detail));
    this.#logs =
      chronicle &&
      new LogChronicle({
        report: (node, kind, detail) => chronicle.note(node, kind, detail),
        nameOf: (member) => this.#describe(member),
        askerOf: (entry) => truth.askerOf(entry),
      });
  }

  /** What `member`, running at `node`, is to call. A new one for every incarnation. */
  observer(member: MemberId, node: NodeId): NodeObserver {
    const invariants = this.#invariants;
    const sites = this.#sites;
    const truth = this.#truth;
    const chronicle = this.#chronicle;
    this.#nodes.set(member, node);
    if ((this.#writing.get(member)?.length ?? 0) > 0) sites.reach("killed-before-sync");
    this.#writing.set(member, []);
    if (chronicle !== undefined) this.#durable.set(member, new Map());
    const applied = this.#compared((index, hash) => invariants.applied(member, index, hash));
    const configured = this.#guarded((index: Index, configuration: Configuration) =>
      invariants.configurationApplied(member, index, configuration),
    );
    const restored = this.#compared((index, hash) => invariants.restored(member, index, hash));
    let core: RaftCore | undefined;
    let installed: { readonly index: Index; readonly state: Hashed } | undefined;
    return {
      started: (begun) => {
        const { state, ...start } = begun;
        ({ core } = begun);
        sites.started(member, node, begun);
        chronicle?.recovered(node, begun);
        this.#keys?.loaded(node, state);
        this.#logs?.recovered(node, core, begun.storage);
        this.#compared((_, stateHash) => invariants.started(member, { ...start, stateHash }))(
          start.applied,
          state,
        );
      },
      ready: (batch) => {
        // Only after a snapshot was restored does the core go by its members.
        if (installed !== undefined && core !== undefined) {
          const { configuration } = core;
          chronicle?.installed(node, member, { ...installed, configuration }, (id) => this.#describe(id));
          installed = undefined;
        }
        if (core !== undefined) this.#logs?.ready(node, core, batch);
        chronicle?.readsAllowed(node, batch);
        try {
          if (this.#steps()) invariants.ready(member, batch);
        } catch (error) {
          this.#broken(error);
        }
      },
      commitAdvanced: this.#guarded(() => invariants.commitAdvanced(member)),
      written: (append, path, end) => {
        this.#writing.get(member)?.push({ append, path, end });
        chronicle?.written(node, member, append, this.#durable.get(member)?.get(path) === end);
      },
      sent: (message) => {
        sites.sent(node, message);
        chronicle?.sent(node, message, (id) => this.#describe(id));
        try {
          if (this.#steps()) invariants.sent(message);
        } catch (error) {
          this.#broken(error);
        }
      },
      proposed: (command, data) => truth.proposed(command, data),
      commandApplied: (entry, command, applied) => {
        sites.commandApplied(command, applied);
        this.#keys?.applied(node, applied);
        truth.commandApplied(entry, command, applied);
      },
      applied: (entry, state) => {
        const hash = state.hash();
        truth.applied(node, entry, hash);
        applied(entry.index, state, hash);
        const failure = this.#roundTrips?.check(entry.index, state);
        if (failure === undefined || this.#violation !== undefined) return;
        const explanation = `a snapshot of ${node}'s state at index ${entry.index} cannot be restored (${failure})`;
        this.#broken(new Violation("equal-state", member, entry.term, entry.index, explanation));
      },
      restored: (index, state) => {
        if (chronicle !== undefined) installed = { index, state };
        this.#keys?.loaded(node, state);
        restored(index, state);
      },
      configurationApplied: (index, configuration) => {
        sites.configurationApplied(configuration);
        configured(index, configuration);
      },
      readRequested: this.#guarded((context: number, again: boolean) =>
        invariants.readRequested(member, context, again),
      ),
      acknowledged: this.#guarded((index: Index, term: Term) => invariants.acknowledged(member, index, term)),
    };
  }

  /** Believes the disk, not the node, as to what is durable. */
  watchDisk(disk: Pick<SimulatedDisk, "onDurable">, member: () => MemberId): void {
    disk.onDurable((path, _from, to) => {
      if (this.#chronicle !== undefined) this.#durable.get(member())?.set(path, to);
      const writing = this.#writing.get(member());
      while (writing !== undefined && writing.length > 0) {
        const first = writing[0] as Written;
        if (first.path === path && first.end > to) return;
        // A later file is synced only after the earlier ones were.
        if (first.path !== path && !writing.some((written) => written.path === path && written.end <= to))
          return;
        writing.shift();
        this.#chronicle?.synced(this.#nodes.get(member()) ?? "", first.append);
        this.#logs?.synced(this.#nodes.get(member()) ?? "", first.append.entries);
        try {
          if (this.#steps()) this.#invariants.persisted(member(), first.append);
        } catch (error) {
          this.#broken(error);
        }
      }
    });
  }

  /** The member and its disk are gone on purpose. */
  wiped(member: MemberId): void {
    this.#writing.delete(member);
    this.#guarded(() => this.#invariants.wiped(member))();
  }

  /** A fault destroys what a disk had reported as durable. Even a correct member may then break its promises, so the watching ends. */
  forgets(cause: string): void {
    if (this.#violation === undefined) this.#endedBy ??= cause;
  }

  get hasEnded(): boolean {
    return this.#endedBy !== undefined;
  }

  /** When the first rule was seen to break; infinite while none has. */
  get brokenAt(): Nanos {
    return this.#violation?.time ?? Number.POSITIVE_INFINITY;
  }

  verdict(): Verdict {
    const found = this.#violation;
    if (found === undefined) {
      return {
        checker: "raft-invariants",
        validity: this.#checks > 0 ? "valid" : "unknown",
        reason:
          this.#checks > 0 ? `${this.#checks} steps kept every invariant of raft` : "no step was observed",
        checked: this.#checks,
        anomalies: [],
        ...(this.hasEnded && {
          notCompared: [
            {
              what: `Raft's invariants after a ${this.#endedBy}`,
              why: "even a correct node may then forget its votes and its entries",
            },
          ],
        }),
      };
    }
    const { violation, time } = found;
    const parts =
      this.#differing.length === 0 ? "" : `; the difference is in the ${this.#differing.join(" and ")}`;
    const explanation = `${violation.explanation}${parts}`;
    const { invariant: name, term, index } = violation;
    const facts = { node: this.#nodes.get(violation.member) ?? "", term, index, ...violation.terms };
    const differing = this.#differing.length > 0 && { parts: this.#differing };
    return {
      checker: "raft-invariants",
      validity: "invalid",
      reason: `${violation.invariant}: ${explanation}`,
      checked: this.#checks,
      anomalies: [
        { name, guarantee: `raft: ${name}`, explanation, witness: [], facts: { ...facts, ...differing } },
      ],
      evidence: { time, ...facts },
    };
  }

  /** A node that was removed and added again has been several members. */
  #describe(member: MemberId): string {
    const node = this.#nodes.get(member);
    if (node === undefined) return `member ${member}`;
    const isOnly = [...this.#nodes.values()].filter((each) => each === node).length === 1;
    return isOnly ? node : `${node} (member ${member})`;
  }

  /** A step that compares a state by its hash, and finds out where it differs. */
  #compared(
    step: (index: Index, hash: number) => void,
  ): (index: Index, state: Hashed, hash?: number) => void {
    const compare = this.#guarded(step);
    return (index, state, hash = state.hash()) => {
      if (this.#violation !== undefined) return;
      compare(index, hash);
      const first = this.#digests[index % REMEMBERED];
      if (first === undefined || first.index < index)
        this.#digests[index % REMEMBERED] = { index, digests: state.digests() };
      else if (first.index === index && this.#violation !== undefined) {
        const digests = state.digests();
        this.#differing = (Object.keys(PARTS) as (keyof StateDigests)[])
          .filter((part) => digests[part] !== first.digests[part])
          .map((part) => PARTS[part]);
      }
    };
  }

  /** A step of the observer's, until the first violation. The most frequent spell it out, so that V8 inlines them. */
  #guarded<A = void, B = void>(step: (a: A, b: B) => void): (a: A, b: B) => void {
    return (a, b) => {
      try {
        if (this.#steps()) step(a, b);
      } catch (error) {
        this.#broken(error);
      }
    };
  }

  /** Counts a step; false after the first violation, or once the watching has ended. */
  #steps(): boolean {
    if (this.#violation !== undefined || this.#endedBy !== undefined) return false;
    this.#checks++;
    return true;
  }

  #broken(error: unknown): void {
    if (!(error instanceof Violation)) throw error;
    this.#violation = { violation: error, time: this.#now() };
  }
}
