/** What a run cannot see. A metric that depends on it is only a lower bound, so it neither wins nor keeps a limit. */

import { groupBy } from "../../core/history/group.ts";
import { lowerMedian } from "../../core/statistics.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import type { Measured } from "./measured.ts";
import { isMostlyBounds, type Sample } from "./metric.ts";

export function limitedBy(blindSpot: string | undefined, sample: Sample | undefined): Sample | undefined {
  if (!sample || !blindSpot) return sample;
  const { most: _, ...seen } = sample;
  return { ...seen, isLowerBound: true, blindSpot };
}

/** Such a run has tested fewer leases than it should, but has seen what became of each. */
export const RENEWED_LATE =
  "the load gave many owners no turn to renew within the TTL; raise the rate, or lower the concurrency";

/** Whether the mean of these samples is only a lower bound. What one run has not seen could raise it by any amount. */
export function isBoundOfMean(samples: readonly Sample[]): boolean {
  const bounds = samples.filter(({ isLowerBound }) => isLowerBound);
  const isBlind = bounds.some(({ blindSpot }) => blindSpot !== undefined && blindSpot !== RENEWED_LATE);
  return isBlind || isMostlyBounds(bounds.length, samples.length);
}

/** Probes and the inference from traffic find some leaders, and miss the elections between them. */
export function hiddenElections({ run }: Pick<Measured, "run">): string | undefined {
  const isReported = run.trace.some(
    ({ kind, detail }) =>
      [kind, detail.event].includes("become-leader") || (kind === "role" && detail.isInferred !== true),
  );
  return isReported
    ? undefined
    : "no node reported an election, so elections may have gone unseen; let the nodes log them, or measure outage";
}

/**
 * A request hangs if it takes far longer than is usual. Without healthy requests, the timeline learns the usual latency
 * from those that a fault has slowed, and so takes their waits for service.
 */
export function hiddenOutages({ operations, faults, timeline }: Measured): string | undefined {
  if (faults.length === 0) return undefined;
  const undisturbed = operations.filter(
    ({ type, invokeTime, completeTime }) =>
      type === "ok" && !faults.some(({ from, until }) => from < completeTime && invokeTime < until),
  );
  const healthy = new Map(
    [...groupBy(undisturbed, ({ f }) => f)].map(([f, own]) => [
      f,
      lowerMedian(own.map(({ invokeTime, completeTime }) => completeTime - invokeTime)),
    ]),
  );
  const ofOthers = Math.max(0, ...healthy.values());
  return timeline.tracks.some(({ f, latency }) => latency > patienceFor(healthy.get(f) ?? ofOthers))
    ? "too few requests were served without a fault to tell an outage from the usual latency; start the first fault later"
    : undefined;
}
