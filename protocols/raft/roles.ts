/** Who leads, and the events of the protocol, as far as messages show them. They aim faults and explain findings. */
import type { ClusterEvent } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Sent } from "./breaches.ts";
import { type Append, endOf } from "./messages.ts";
import type { Position } from "./position.ts";
import { LOG_SHOWN, type LogChange, ShownLog } from "./shown-log.ts";

export const RAFT_EVENTS = [
  "become-candidate",
  "vote-granted",
  "become-leader",
  "first-commit-of-term",
  "step-down",
  "log-truncated",
  "snapshot-sent",
  "snapshot-restored",
] as const;

type Kind = (typeof RAFT_EVENTS)[number];

/** A longer run is read once it is shrunk. */
const MOST_LOG_CHANGES = 50_000;

/** One process of a node. */
class Role {
  /** The highest term that it has shown. */
  term = 0;
  leads = false;
  /** The term of its last leadership that has ended. */
  led = -1;
  /** For each kind of event that happens once in a term, its last term. */
  readonly reported = new Map<Kind, number>();
}

export class Roles {
  hasShownLeader = false;
  readonly #emit: (event: ClusterEvent) => void;
  readonly #roles = new Map<NodeId, Role>();
  readonly #logs = new Map<NodeId, ShownLog>();
  #changes = 0;

  constructor(emit: (event: ClusterEvent) => void) {
    this.#emit = emit;
  }

  /** A leader that has been replaced leads until it shows a later term. */
  termLedBy(node: NodeId): number | undefined {
    const role = this.#roles.get(node);
    return role?.leads ? role.term : undefined;
  }

  ended(node: NodeId): void {
    this.#roles.delete(node);
  }

  /** The node's log ends here. With a `term`, that is said by a request for votes, which may have waited in its process. */
  endsAt(sent: Sent, last: Position, term = Infinity): void {
    if (term > this.#of(sent.node).term)
      this.#change(sent, { first: last.index, terms: [last.term], isEnd: true });
  }

  hasSnapshot(sent: Sent, snapshot: number): void {
    this.#change(sent, { first: 0, terms: [], snapshot });
  }

  shows(sent: Sent, term: number): void {
    const role = this.#of(sent.node);
    if (term <= role.term) return;
    this.stepsDown(sent, term);
    role.term = term;
  }

  /** The node has shown or sought `term`, which ends its leadership of an earlier one. */
  stepsDown(sent: Sent, term: number): void {
    const role = this.#of(sent.node);
    if (!role.leads || term <= role.term) return;
    [role.leads, role.led] = [false, role.term];
    this.report(sent, "role", { leads: false, term });
    this.report(sent, "step-down", { term });
  }

  /** Returns whether the node has just become the leader. */
  leads(sent: Sent, term: number, votes: () => readonly NodeId[]): boolean {
    const role = this.#of(sent.node);
    if (role.leads || term < role.term || term === role.led) return false;
    role.leads = this.hasShownLeader = true;
    this.report(sent, "role", { leads: true, term, isElected: true });
    this.report(sent, "become-leader", { term, votes: [...votes()] });
    return true;
  }

  /** The node has sent a request, or has accepted its entries up to `upTo`. */
  stores(sent: Sent, request: Append, upTo = endOf(request)): void {
    const { term, previous, entries } = request;
    const { leads, term: own } = this.#of(sent.node);
    if (term < own) return;
    const log = this.#logOf(sent.node);
    const taken = entries.filter(({ index }) => index <= upTo).map((entry) => entry.term);
    // A heartbeat's previous entry is often not compared, and a faulty follower may have another.
    const terms =
      taken.length === 0 ? [] : [leads || !log.terms.has(previous.index) ? previous.term : 0, ...taken];
    const commit = leads
      ? request.commit
      : Math.min(request.commit, upTo, taken.length > 0 ? upTo : log.last);
    const change = { first: terms.length === 0 ? 0 : previous.index, terms, commit };
    const index = log.conflictWith(change);
    if (index !== undefined && !leads) this.report(sent, "log-truncated", { index });
    this.#change(sent, change);
  }

  /** Reports an event unless the process has had it in this term. */
  once(sent: Sent, kind: Kind, term: number, detail: ClusterEvent["detail"] = {}): void {
    const { reported } = this.#of(sent.node);
    if (term <= (reported.get(kind) ?? -1)) return;
    reported.set(kind, term);
    this.report(sent, kind, { term, ...detail });
  }

  report({ node, time }: Sent, kind: Kind | "role", detail: ClusterEvent["detail"] = {}): void {
    this.#emit({ time, node, kind, detail });
  }

  #change({ node, time }: Sent, change: LogChange): void {
    if (this.#logOf(node).apply(change) && this.#changes++ < MOST_LOG_CHANGES)
      this.#emit({ time, node, kind: LOG_SHOWN, detail: this.#changes < MOST_LOG_CHANGES ? change : {} });
  }

  #logOf(node: NodeId): ShownLog {
    const log = this.#logs.get(node) ?? new ShownLog();
    this.#logs.set(node, log);
    return log;
  }

  #of(node: NodeId): Role {
    const role = this.#roles.get(node) ?? new Role();
    this.#roles.set(node, role);
    return role;
  }
}
