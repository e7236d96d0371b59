/** Who leads, and the events of the protocol, as far as messages show them. They aim faults and explain findings. */
import type { ClusterEvent } from "../cluster.ts";
import type { NodeId } from "../history/op.ts";
import type { Sent } from "./breaches.ts";
import type { Entry } from "./messages.ts";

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
  /** For each node, the terms of the entries that it has sent or accepted, by index. */
  readonly #logs = new Map<NodeId, Map<number, number>>();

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

  wiped(node: NodeId): void {
    this.#logs.delete(node);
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

  stores(sent: Sent, entries: readonly Entry[]): void {
    const log = this.#logs.get(sent.node) ?? new Map<number, number>();
    this.#logs.set(sent.node, log);
    const conflict = entries.find(({ index, term }) => (log.get(index) ?? term) !== term);
    if (conflict !== undefined) {
      for (let { index } = conflict; log.delete(index); ) index++;
      if (!this.#of(sent.node).leads) this.report(sent, "log-truncated", { index: conflict.index });
    }
    for (const { index, term } of entries) log.set(index, term);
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

  #of(node: NodeId): Role {
    const role = this.#roles.get(node) ?? new Role();
    this.#roles.set(node, role);
    return role;
  }
}
