/** What the rules of progress share: the node that they watch, and how they report. */
import type { Calm } from "../../../../cluster/simulator/calm.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import type { Node } from "../../node/node.ts";
import type { RaftKvOptions } from "../../options.ts";
import type { MemberId } from "../../raft/message.ts";
import type { Bounds } from "./bounds.ts";

/** Ticks between two looks at a node. */
export const SAMPLE = 4;
/** After this a leader proposes again what it did for a lease, if that was not applied. */
export const LEASE_RETRY: Nanos = 3 * SECOND;
/** Ticks that a node waits at most before it repeats a question. */
export const RETRY = 5;
export const NEVER: Nanos = Number.POSITIVE_INFINITY;

export type Stall =
  | "needless election"
  | "overdue election"
  | "no leader"
  | "missing heartbeat"
  | "needless step-down"
  | "leader without quorum"
  | "disrupted leader"
  | "stalled transfer"
  | "removed member stays"
  | "stalled replication"
  | "stalled commit"
  | "stalled apply"
  | "unanswered request"
  | "needless refusal"
  | "waiter not woken"
  | "stalled watch"
  | "missing progress notification"
  | "lease not expired"
  | "missing checkpoint"
  | "missing snapshot"
  | "log not truncated"
  | "resource leak";

export interface Context {
  readonly options: RaftKvOptions;
  readonly bounds: Bounds;
  readonly calm: Calm;
  /**
   * Shared by all nodes: `corrupt` once a client has requested that alarm. One that stands between two samples refuses what nodes propose on their
   * own, so revocations and withdrawals from locks have no bound from then on.
   */
  readonly alarms: { corrupt?: true };
  nameOf(member: MemberId): string;
  report(stall: Stall, explanation: string): void;
}

/** One incarnation of a node. */
export interface Subject {
  readonly name: NodeId;
  readonly node: Node;
  /** Its own time, which no fault can make run ahead of what it has had the time to do. */
  readonly ticks: number;
  /**
   * Since when, on the calm clock, it has been in step with a leader that has a quorum, free of faults, elections and
   * changes of membership. Infinite if it is not.
   */
  steadySince: Nanos;
  /** The most entries that it or its leader's quorum were behind since then. */
  backlog: number;
}

/** How long something has been due without getting any further. */
export class Wait {
  #position: number | undefined;
  #since: Nanos = 0;

  /** `position` is how far it has come, or undefined if nothing is due. Time before `from` does not count. */
  elapsed(position: number | undefined, now: Nanos, from: Nanos): Nanos {
    if (position === undefined || position !== this.#position) {
      this.#position = position;
      this.#since = now;
    }
    return now - Math.max(this.#since, from);
  }
}
