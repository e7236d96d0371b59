/** The revision at which a load compacts. */
import type { Op } from "../../../core/history/op.ts";

/** After so many compactions without any success, the load aims at the newest revision. */
const MOST_MISSES = 3;

/** How many compactions have not succeeded. It is null once one has. */
export type Misses = number | null;

export function missesAfter(misses: Misses, type: Op["type"]): Misses {
  if (misses === null || type === "ok") return null;
  return type === "invoke" ? misses : misses + 1;
}

/**
 * The store refuses a `drawn` revision that it has compacted already. If writes are rare or a fault compacts too, it
 * refuses all of them, and only the `newest` revision lets the run test a compaction.
 */
export function revisionToCompact(drawn: number, newest: number, misses: Misses): number {
  return Math.max(1, (misses ?? 0) >= MOST_MISSES ? newest : drawn);
}
