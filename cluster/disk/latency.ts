/** How long syncs take: never less than half of the mean, and now and then a lot, unless the disk is steady. */
import type { Nanos } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";

export interface SyncLatency {
  /** Mean time of a sync that does not stall. */
  readonly syncLatency: Nanos;
  /** Probability that a sync stalls, and the mean of such a stall. */
  readonly stallProbability: number;
  readonly stall: Nanos;
  /** A steady disk never stalls, and has 1% of jitter, as a steady network has. */
  readonly isSteady?: boolean | undefined;
}

export const USUAL_STALLS = { stallProbability: 0.001, stall: 50 * MILLISECOND };

export function drawSyncLatency(
  random: Random,
  { syncLatency, stallProbability, stall, isSteady }: SyncLatency,
): Nanos {
  if (isSteady) return Math.ceil(0.99 * syncLatency + random.exponential(syncLatency / 100));
  let latency = syncLatency / 2 + random.exponential(syncLatency / 2);
  if (random.chance(stallProbability)) latency += random.exponential(stall);
  return Math.ceil(latency);
}
