/** What a run cannot see. A metric that depends on it is only a lower bound, so it neither wins nor keeps a limit. */

import { groupBy } from "../../core/history/group.ts";
import type { Nanos } from "../../core/history/op.ts";
import { lowerMedian } from "../../core/statistics.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import { REACH } from "../../core/timeline/outages.ts";
import { lengthOf, type Period, union } from "../../core/timeline/periods.ts";
import { hasResult, isRequest } from "../../core/timeline/requests.ts";
import { gapsOf } from "../../core/timeline/tracks.ts";
import type { Measured } from "./measured.ts";
import type { Sample } from "./metric.ts";

export function limitedBy(blindSpot: string | undefined, sample: Sample | undefined): Sample | undefined {
  if (!sample || !blindSpot) return sample;
  const { most: _, ...seen } = sample;
  return { ...seen, isLowerBound: true, blindSpot };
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

/** Fewer failures in a row may be conflicts. */
const IN_A_ROW = 3;

/**
 * The timeline counts an error as neither service nor outage if it may be a refusal, or if the client has returned it
 * without waiting for a node. A long row of such errors outside the outages may have been a further outage.
 */
export function unclearOutages({ operations, timeline }: Measured): string | undefined {
  const { tracks, outages, faults } = timeline;
  const unclear = tracks.flatMap(({ served, misses }) =>
    gapsOf({ served, misses: misses.filter(({ symptom }) => symptom === "unclear") })
      .filter(() => served.size > 0)
      .map((gap) => gap.misses.map(({ sent }) => sent)),
  );
  const unsent = operations.filter(
    (each) => each.completeTime === each.invokeTime && isRequest(each) && !hasResult(each),
  );
  const lastServed = (time: Nanos): Nanos => Math.max(...tracks.map(({ served }) => served.gapAt(time).from));
  const rows = groupBy(
    unsent.map(({ invokeTime }) => invokeTime),
    lastServed,
  );
  // Without a fault, a client may well refuse several calls in a row by itself.
  const ofFaults = [...rows].flatMap(([since, times]) =>
    faults.some(({ from, until }) => since <= until && from <= (times[0] as Nanos)) ? [times] : [],
  );
  const known = union(outages);
  const isLong = (times: readonly Nanos[]): boolean => {
    const row: Period = { from: times[0] as Nanos, until: times.at(-1) as Nanos };
    return times.length >= IN_A_ROW && lengthOf(union([...known, row])) - lengthOf(known) > REACH;
  };
  return [...unclear, ...ofFaults].some(isLong)
    ? "requests kept failing with an error that may be a refusal or an outage; if it means an outage, begin its text with UNAVAILABLE"
    : undefined;
}
