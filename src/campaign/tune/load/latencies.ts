/** Percentiles over all requests of several runs. A mean of the runs' own percentiles would hide a few bad runs. */

import { z } from "zod";
import { groupBy } from "../../../../core/history/group.ts";
import type { RequestRecord } from "../../../../core/result/requests.ts";
import { rankOf } from "../../../../core/statistics/rank.ts";
import { type Interval, sumOf } from "../../../../core/statistics.ts";
import { latencyOf, timedAmong } from "../../../../core/timeline/load-requests.ts";
import type { Period } from "../../../../core/timeline/periods.ts";
import type { MeasuredRun } from "../../../metrics/measured-run.ts";
import { type Bucket, boundsOfPercentile } from "../../../metrics/statistics/percentile.ts";
import { watchDelays } from "../../../metrics/watches.ts";

/** By kind of operation, a histogram of milliseconds to three digits. Null stands for the requests without a response. */
export const Latencies = z.record(z.string(), z.array(z.tuple([z.number().nullable(), z.number()])));
export type Latencies = z.infer<typeof Latencies>;

export function latenciesByKind(requests: readonly RequestRecord[]): Latencies {
  const bucketOf = (request: RequestRecord): number | null =>
    request.outcome === "served" ? Number(latencyOf(request).toPrecision(3)) : null;
  const fastestFirst = timedAmong(requests).sort((a, b) => latencyOf(a) - latencyOf(b) || 0);
  return Object.fromEntries(
    [...groupBy(fastestFirst, ({ f }) => f)].map(([f, own]) => [
      f,
      [...groupBy(own, bucketOf)].map(([bucket, { length }]) => [bucket, length]),
    ]),
  );
}

/** `overdue` counts those of the events that never came, and whose lag is therefore only their wait. */
export function watchLagsOf(measured: MeasuredRun, periods?: readonly Period[]): Latencies {
  const { delays = [], overdue = 0 } = watchDelays(measured, periods);
  return { event: delays as [number, number][], ...(overdue > 0 && { overdue: [[null, overdue]] }) };
}

/** A percentile is Infinity if it falls among the requests without a response. */
export class PooledLatencies {
  /** Slowest first. */
  readonly #buckets: readonly Bucket[];
  /** The number of requests of each run. */
  readonly #counts: readonly number[];

  constructor(runs: readonly Latencies[], kind?: string) {
    const own = runs.map((run) =>
      Object.entries(run).flatMap(([f, buckets]) => (f === (kind ?? f) ? buckets : [])),
    );
    this.#counts = own.map((buckets) => buckets.reduce((sum, [, count]) => sum + count, 0));
    this.#buckets = own
      .flatMap((buckets, run) => buckets.map(([ms, count]) => ({ ms: ms ?? Infinity, count, run })))
      .sort((a, b) => b.ms - a.ms || 0);
  }

  get requests(): number {
    return sumOf(this.#counts);
  }

  percentile(share: number): number {
    let slower = this.requests - rankOf(share, this.requests);
    for (const { ms, count } of this.#buckets) {
      slower -= count;
      if (slower <= 0) return ms;
    }
    return Number.NaN;
  }

  /** The interval has no upper end if the requests are too few for the percentile. */
  interval(share: number): Interval {
    return { value: this.percentile(share), ...boundsOfPercentile(share, this.#buckets, this.#counts) };
  }
}
