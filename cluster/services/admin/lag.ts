/**
 * Tells a replica that lags from a replica that is stuck. A store may keep writing by itself, so its nodes need never be at
 * one position. But each node must reach the position that the foremost node had at an earlier look.
 */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Replica } from "./node-state.ts";

export class Lag {
  /** When a node last came closer to the goal without reaching it. */
  gainedAt: Nanos;
  #goal: number | undefined;
  readonly #furthest = new Map<NodeId, number>();

  constructor(now: Nanos) {
    this.gainedAt = now;
  }

  /** Returns whether all these nodes have reached the goal. The foremost position then becomes the next goal. */
  note(replicas: readonly Replica[], now: Nanos): boolean {
    if (replicas.length < 2) return false;
    const positions = replicas.map(({ position }) => Number(position));
    const goal = this.#goal ?? Math.max(...positions);
    for (const [i, { node }] of replicas.entries()) {
      const [position, before = -Infinity] = [positions[i] as number, this.#furthest.get(node)];
      if (!(position > before)) continue;
      this.#furthest.set(node, position);
      if (position < goal) this.gainedAt = now;
    }
    const hasReached = positions.every((position) => position >= goal);
    this.#goal = hasReached ? Math.max(...positions) : goal;
    return hasReached;
  }
}
