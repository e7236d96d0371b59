/** Whether a system has kept up with a steady load. Its throughput is then the offered load, and not its capacity. */

import { groupBy } from "../../../../core/history/group.ts";
import type { RequestRecord } from "../../../../core/result/requests.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { atRank } from "../../../../core/statistics/rank.ts";
import { latenciesOf } from "../../../../core/timeline/load-requests.ts";
import { lengthOf, type Period } from "../../../../core/timeline/periods.ts";
import type { MeasuredRun, RunFigures } from "../../../metrics/measured-run.ts";
import { isThroughput, kindOf } from "../../../metrics/table.ts";

/** A system that serves this share of the offered load in time has kept up, unless its queue keeps growing. */
const KEPT_UP = 0.9;
/**
 * The last `parts` of the load, out of `of`, show a trend. From each to the next, the latency has to grow by this `share`
 * of the time between them, as it does if the load is that much above the capacity.
 */
const GROWTH = { parts: 4, of: 6, share: 0.005, fewestRequests: 5, factor: 2 };
/** So many requests show the latency before a queue has built up. */
const FIRST_REQUESTS = 7;

/** A study reads a throughput as a capacity, which is unfinished unless the system has limited the load. */
export function asCapacities(
  figures: RunFigures["figures"],
  measured: MeasuredRun,
  periods?: readonly Period[],
): RunFigures["figures"] {
  const { run, requests } = measured;
  const seconds = periods ? lengthOf(periods) / SECOND : run.plan.duration;
  const isOffered = (metric: string, value: number): boolean => {
    // Without a rate, clients that wait on purpose set their own pace.
    if (run.requests === undefined) return run.result.waits !== undefined;
    const offered = measured
      .requestsIn(periods)
      .filter(({ f, outcome }) => f === (kindOf(metric) ?? f) && outcome !== "conflicted");
    return value > 0 && value * seconds >= KEPT_UP * offered.length && !fallsBehind(requests);
  };
  return Object.fromEntries(
    Object.entries(figures).map(([metric, figure]) => [
      metric,
      isThroughput(metric) && isOffered(metric, figure.value) ? { ...figure, isUnfinished: true } : figure,
    ]),
  );
}

/** Whether the queue of some kind of request kept growing until the load ended. The requests are due at a steady rate. */
export function fallsBehind(requests: readonly RequestRecord[]): boolean {
  return [...groupBy(requests, ({ f }) => f).values()].some((own) => {
    const size = Math.floor(own.length / GROWTH.of);
    if (size < GROWTH.fewestRequests) return false;
    const parts = Array.from({ length: GROWTH.parts }, (_, i) => {
      const part = own.slice(own.length - (i + 1) * size, own.length - i * size);
      // A stall, or a request that takes long by its nature, leaves the fastest requests as they were.
      return { dueMs: 1_000 * (part[0] as RequestRecord).due, ms: latenciesOf(part)[0] ?? Number.NaN };
    });
    const grows = parts.every(({ dueMs, ms }, i) => {
      const earlier = parts[i + 1];
      return earlier === undefined || ms - earlier.ms > GROWTH.share * (dueMs - earlier.dueMs);
    });
    const initial = atRank(latenciesOf(own.slice(0, FIRST_REQUESTS)).filter(Number.isFinite), 0.5) ?? 0;
    return grows && (parts[0]?.ms ?? 0) > GROWTH.factor * initial;
  });
}
