/** Holds one thread of a node at a point of its program, while the node's other threads go on. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import { type Fault, NotInjectedError } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { noteNarrowing } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { type SeenPoint, STALL, type StallPoint } from "../../core/runtime/stalls.ts";
import { nthOf, spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

/** How many points a stall that held no thread lists. */
const MOST_POINTS = 500;
/** The probability with which a random stall takes each point, when a thread first arrives there. */
const CHANCE = 1 / 8;

/** Counts the arrivals of threads, and decides which one is held. */
class Arrivals {
  readonly #value: Fields;
  readonly #random: Random;
  /** By call and function. */
  readonly #counts = new Map<string, number>();
  /** By call, function, line and callers. */
  readonly #ways = new Map<string, SeenPoint & { count: number }>();

  constructor(value: Fields, random: Random) {
    this.#value = value;
    this.#random = random;
  }

  get seen(): SeenPoint[] {
    return [...this.#ways.values()];
  }

  /** Returns the point if the thread is to be held there. */
  arrive({ call, in: inside, source, callers, isLibrary }: StallPoint): Fields | undefined {
    const value = this.#value;
    const name = `${call} ${inside}`;
    const nth = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, nth);
    const point = { call, in: inside, ...(source !== undefined && { source }), nth };
    const key = `${name} ${source} ${callers}`;
    const way = this.#ways.get(key);
    if (way !== undefined) way.count++;
    else if (this.#ways.size < MOST_POINTS)
      this.#ways.set(key, {
        ...point,
        count: 1,
        ...(isLibrary && { isLibrary }),
        ...(callers && { callers }),
      });
    const isWanted =
      value.in === undefined
        ? way === undefined && this.#random.chance(Number(value.chance ?? 0))
        : call === value.call && inside === value.in && nthOf(value).includes(nth);
    return isWanted ? point : undefined;
  }
}

export const stall: Fault = spanFault({
  name: STALL,
  effect: "stalled",
  summary: "holds one thread of a Go program, or one callback of a Node guest, while the others go on",
  needs: ["stalls"],
  colour: "#556b2f",
  // A step of a script without a value is drawn without system calls, and so only lists the points.
  draw: (random, options) => ({
    target: drawTarget(random, options, ["one", "leaders"]),
    ...(options.hasSystemCalls === true && { chance: CHANCE }),
  }),
  async begin(cluster, value, random, { clock }) {
    const stalls = abilityOf(cluster, "stalls");
    const victims = await resolveTarget(String(value.target), cluster, random);
    const nodes = victims.filter((node) => stalls.covers(node));
    if (nodes.length === 0)
      throw new NotInjectedError(`${victims.join(", ")} runs neither a Go program nor a Node guest`);
    noteNarrowing(value, nodes, victims);
    const arrivals = new Arrivals(value, random.fork("points"));
    let held: { readonly node: NodeId; readonly point: Fields; readonly since: Nanos } | undefined;
    let until: Nanos | undefined;
    const holds = (node: NodeId, at: StallPoint): boolean => {
      const point = held === undefined ? arrivals.arrive(at) : undefined;
      if (point !== undefined) held = { node, point, since: clock.monotonic() };
      return point !== undefined;
    };
    const ended = (): void => {
      until = clock.monotonic();
    };
    const releases = nodes.map((node) => stalls.watch(node, (point) => holds(node, point), ended));
    const { call = null, in: inside } = value;
    return {
      evidence: { nodes, ...(inside !== undefined && { point: { call, in: inside } }) },
      hits: () => Number(held !== undefined),
      async heal() {
        for (const release of releases) release();
        if (held === undefined) return { evidence: { points: arrivals.seen }, hits: 0, idle: true };
        const heldMs = Math.round(((until ?? clock.monotonic()) - held.since) / MILLISECOND);
        return { evidence: { held: { node: held.node, ...held.point, heldMs } }, hits: 1 };
      },
    };
  },
});
