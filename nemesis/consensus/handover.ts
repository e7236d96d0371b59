/**
 * Whether a transfer has moved the leadership. A store may accept the request and ignore it, and another fault may then
 * cause an election that the target happens to win. So beside such a fault, only a prompt handover counts.
 */

import type { Cluster } from "../../core/cluster.ts";
import { type Calls, haltsNodes, takesNodesOut } from "../../core/fault.ts";
import { changesMembers, isInstant } from "../../core/history/declared.ts";
import { type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import { type Json, type Nanos, NEMESIS, type NodeId, type Op } from "../../core/history/op.ts";
import { rosterOf } from "../../core/runner/members.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";

/** A store may accept a transfer first, and then take this long to hand over. */
const HANDOVER: Nanos = 2 * SECOND;
/** Followers wait longer than this for a lost leader before they elect another. */
const PROMPT: Nanos = 100 * MILLISECOND;
const LOOK: Nanos = 50 * MILLISECOND;

/**
 * - `"hindered"`: a fault held a node that a request with `on` needed, before a correct store had time to hand over.
 * - `"leaderless"`: no node was known to lead when the request was sent.
 * - `"disturbed"`: there was no prompt handover, and another fault could explain a later one.
 */
export type Outcome = "moved" | "hindered" | "leaderless" | "disturbed" | "ignored";

export interface Transfer {
  /** The nodes that claimed to lead before the request. */
  readonly leaders: readonly NodeId[];
  /** How long it took to ask for them. */
  readonly latency: Nanos;
  readonly from: NodeId | undefined;
  readonly to: NodeId;
  /** The node that a step has chosen for the request. Such a step races with the faults around it on purpose. */
  readonly on: NodeId | undefined;
}

/** Watches one transfer. It has to be made during the start of that fault, before the request is sent. */
export class Handover {
  readonly #cluster: Cluster<unknown>;
  readonly #runtime: Runtime;
  readonly #history: readonly Op[];
  readonly #transfer: Transfer;
  /** The invocation of the start, and its time in the history. */
  readonly #start: Op | undefined;
  readonly #askedAt: Nanos;
  /** The time of the request on the runtime's clock. */
  readonly #sentAt: Nanos;

  constructor(cluster: Cluster<unknown>, runtime: Runtime, calls: Calls | undefined, transfer: Transfer) {
    this.#cluster = cluster;
    this.#runtime = runtime;
    this.#history = calls?.history ?? [];
    this.#transfer = transfer;
    this.#start = this.#history.findLast(({ process }) => process === NEMESIS);
    this.#askedAt = this.#start?.time ?? 0;
    this.#sentAt = runtime.clock.monotonic();
  }

  /**
   * To be called before any other fault can begin, with the request if that is still `pending`. Rejects if the request
   * does, unless a fault has hindered it.
   */
  async outcomeOf(pending: Promise<Json> | undefined): Promise<Outcome> {
    const { from, to, on, latency } = this.#transfer;
    const { clock } = this.#runtime;
    const isHeard = on !== undefined && this.#cluster.can.processes?.state(on) !== "dead";
    const needed = isHeard ? [on, from ?? on, to] : [];
    if (this.#holdsAny(needed)) return "hindered";
    if (pending !== undefined) {
      const end = Promise.allSettled([pending]);
      for (let isOver = false; !isOver;) {
        isOver = Array.isArray(await Promise.race([end, wait(this.#runtime, LOOK)]));
        if (this.#holdsAny(needed)) return "hindered";
      }
      await pending;
    }
    if (from === undefined) return "leaderless";
    // The others would have replaced this leader anyway, at any moment.
    if (this.#holdsAny([from])) return "disturbed";
    const accepted = this.#askedAt + latency + clock.monotonic() - this.#sentAt;
    const outcome = await this.#look(from);
    if (outcome === "moved") return outcome;
    const prompt = this.#otherFaults(0).filter((span) => span.from <= accepted + PROMPT);
    return needed.some((node) => isHeld(node, rosterOf(this.#cluster).members, prompt))
      ? "hindered"
      : outcome;
  }

  /** Whether a fault has held one of these nodes since the request. */
  #holdsAny(nodes: readonly NodeId[]): boolean {
    return nodes.some((node) => this.#isHeld(node, this.#otherFaults(0)));
  }

  async #look(from: NodeId): Promise<Outcome> {
    const [cluster, { leaders: before, latency, to }] = [this.#cluster, this.#transfer];
    const accepted = this.#runtime.clock.monotonic();
    const elapsed = (): Nanos => this.#runtime.clock.monotonic() - accepted;
    let hasRun = true;
    for (;;) {
      const [began, vacancies] = [elapsed(), cluster.search?.vacancies];
      const leaders = await cluster.leaders();
      // The usual latency of a lookup is no delay of the store, unlike a wait for an election.
      const seen = vacancies === cluster.search?.vacancies ? Math.max(began, elapsed() - latency) : elapsed();
      hasRun &&= this.#isRunning(from);
      const successors = leaders.filter((node) => !before.includes(node));
      // Some stores choose another successor.
      const hasMoved =
        successors.includes(to) || (hasRun && successors.length > 0 && !leaders.includes(from));
      if (hasMoved && seen <= PROMPT) return "moved";
      if (hasMoved || began >= HANDOVER) {
        if (!hasRun || this.#mayHaveLostOffice(from)) return "disturbed";
        return hasMoved ? "moved" : "ignored";
      }
      await wait(this.#runtime, LOOK);
    }
  }

  /** Only a fault that keeps other nodes away is known to cause no election. A node that comes back may cause one. */
  #mayHaveLostOffice(leader: NodeId): boolean {
    const faults = this.#otherFaults(HANDOVER);
    const keepsAway = ({ effect, isOpen, nodes, cut }: FaultSpan): boolean =>
      takesNodesOut(effect) && isOpen === true && nodes.length + cut.length > 0;
    return !faults.every(keepsAway) || this.#isHeld(leader, faults);
  }

  /** The faults that have been in force since the request, or up to `before` earlier. A new member starts no election. */
  #otherFaults(before: Nanos): FaultSpan[] {
    const nemesis = this.#history.filter(({ process }) => process === NEMESIS);
    return faultSpans({ nemesis, end: Infinity }).filter(
      (span) =>
        span.refused === undefined &&
        span.index !== this.#start?.index &&
        span.until > this.#askedAt - (changesMembers(span) ? 0 : before) &&
        !isHousekeeping(span),
    );
  }

  #isHeld(node: NodeId, faults: readonly FaultSpan[]): boolean {
    const { members } = rosterOf(this.#cluster);
    return isHeld(
      node,
      members,
      faults,
      members.filter((each) => !this.#isRunning(each)),
    );
  }

  #isRunning(node: NodeId): boolean {
    return (this.#cluster.can.processes?.state(node) ?? "running") === "running";
  }
}

/** Whether the node is no member, is halted or stalled, or does not reach a majority. */
function isHeld(
  node: NodeId,
  members: readonly NodeId[],
  faults: readonly FaultSpan[],
  away: readonly NodeId[] = [],
): boolean {
  const halted = faults.flatMap(({ effect, nodes }) =>
    haltsNodes(effect) || effect === "stalled" ? nodes : [],
  );
  const running = members.filter((each) => !away.includes(each) && !halted.includes(each));
  const links = faults.flatMap(({ cut }) => cut.filter((pair) => pair.includes(node)));
  const reached = running.filter((each) => each === node || !links.some((pair) => pair.includes(each)));
  return !running.includes(node) || 2 * reached.length <= members.length;
}

/**
 * Whether it is a request such as a snapshot, or another transfer, which causes no election in a store that ignores
 * transfers. A restore does, and a store's own request, which records its `outcome`, may do anything.
 */
function isHousekeeping({ fault, did, needs = [] }: FaultSpan): boolean {
  return (
    isInstant(fault, did) && fields(did).outcome === undefined && needs.every((each) => each === "admin")
  );
}
