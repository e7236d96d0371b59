/** Who led when, in a system that has leaders. */
import type { Nanos, NodeId } from "../../core/history/op.ts";

export interface Reign {
  readonly node: NodeId;
  readonly term: number;
  readonly from: Nanos;
  readonly until: Nanos;
  readonly end: "gave up" | "ended" | "taken down" | "fell silent" | "end of run";
}

/** Two nodes that led at the same time; `older` has the smaller term. */
export interface DoubleReign {
  readonly older: Reign;
  readonly newer: Reign;
  readonly from: Nanos;
  readonly until: Nanos;
}

export function doubleReigns(all: readonly Reign[]): DoubleReign[] {
  const pairs: DoubleReign[] = [];
  for (let i = 0; i < all.length; i++) {
    for (let j = i + 1; j < all.length; j++) {
      const [a, b] = [all[i] as Reign, all[j] as Reign];
      if (a.node === b.node) continue;
      const from = Math.max(a.from, b.from);
      const until = Math.min(a.until, b.until);
      if (from >= until) continue;
      const [older, newer] = a.term <= b.term ? [a, b] : [b, a];
      pairs.push({ older, newer, from, until });
    }
  }
  return pairs;
}
