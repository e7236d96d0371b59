/** What a record in the table of metrics says. */

import { z } from "zod";
import type { RequestRecord } from "../../core/result/requests.ts";
import type { Period } from "../../core/timeline/periods.ts";
import type { MeasuredRun } from "./measured-run.ts";

/** A sample as one number, which is how it is stored and shown. */
export const Figure = z
  .object({
    value: z.number(),
    /** Set if the run did not show an end, so that the true value is at least this. It can break a limit, but cannot keep one. */
    isUnfinished: z.literal(true).exactOptional(),
    /** For a rate, how much was observed, in the unit that the rate is per. It says how much a rate of zero proves. */
    exposure: z.number().exactOptional(),
  })
  .readonly();
export type Figure = z.infer<typeof Figure>;

/** What one run has measured of one metric. */
export type Sample =
  | Figure
  /** For a percentile: milliseconds, the fastest first, with Infinity for a request that was not served. */
  | { readonly latencies: Float64Array }
  /** The run could not see what the metric measures. This gives the reason, and the remedy. */
  | { readonly missing: string };

export function unfinishedIf(isUnfinished: boolean, figure: Figure | undefined): Figure | undefined {
  return figure && isUnfinished ? { ...figure, isUnfinished } : figure;
}

/** In percent, the least change that counts, unless the user gives another margin. Real clusters are noisier. */
export const MARGIN: Margin = { simulated: 10, real: 25 };
export type Margin = Readonly<Record<"simulated" | "real", number>>;

/** What is known of a run before it begins. */
export interface Planned {
  /** Whether the plan names any fault, other than those that are network conditions. */
  readonly hasFaults: boolean;
  /** Set if scheduled faults, and the time after them in which nothing counts as false, cover the whole load. */
  readonly isNeverCalm?: boolean;
  /** The functions that the workload calls, if they are known. */
  readonly operations?: readonly string[] | undefined;
}

export interface Metric {
  readonly name: string;
  readonly unit: string;
  /** Its definition in one run, in one sentence. */
  readonly summary: string;
  /** What tables and sentences call the metric, if its name does not say whether it is a mean or a maximum. */
  readonly heading?: string;
  readonly better: "less" | "more";
  /** Whether the figure of several runs is the greatest of their values, instead of their mean. */
  readonly isMaximum?: boolean;
  /** Set if it counts the events that nodes report, or needs to know when each leader took over. */
  readonly restsOn?: "events" | "leaders";
  readonly margin: Margin;
  /** Raise this number whenever a change of Faultline alters the metric of an unchanged system. */
  readonly method: number;
  /** The greatest value that it can have, if there is one. */
  readonly most?: number;
  /** Whether it is measured on the requests, so that each kind of operation has its own, such as `latency.read`. */
  readonly ofRequests?: boolean;
  /** For a percentile of the lag of watches, the share of the events that come sooner. */
  readonly lagPercentile?: number;
  /** For a percentile of the latency, the share of the requests that are faster. */
  readonly percentile?: number;
  /** Whether healthy time hides an incident in it, as in a share, a rate or a percentile. `measure` then heeds `periods`. */
  readonly isDiluted?: boolean;
  /** Set if it is measured with probes: what those have to see the end of. */
  readonly awaits?: "outage" | "recovery";
  /** Set if every run of a suite or a study measures the metric, and every comparison checks it. Less must be better. */
  readonly compared?: Compared;
  /**
   * `requests` are those of the run, or those of one kind. With `periods`, only those parts of the load count, and the
   * requests are those that were due then. The result is undefined if the run has no data.
   */
  measure(
    run: MeasuredRun,
    requests: readonly RequestRecord[],
    periods?: readonly Period[],
  ): Sample | undefined;
  /** What a run needs in order to have data, and the remedy. These words follow "needs". */
  readonly needs: string;
  /** For a metric that can be unfinished: what has not ended, and the remedy. */
  readonly ifUnfinished?: string;
  /** Why such a run can certainly never have data, and the remedy. These words follow the metric's name. */
  obstacle?(planned: Planned): string | undefined;
}

/** Whether the metric is measured on the requests that clients send to the system. */
export function isOfClients({ ofRequests, awaits }: Metric): boolean {
  return ofRequests === true || awaits !== undefined;
}

/** How nights and comparisons treat a metric. */
export interface Compared {
  /** What a sentence calls the metric, and what a narrow column calls it. */
  readonly noun: string;
  readonly shortName: string;
  /** Its name in the JSON of comparisons, if that is not the `noun`. */
  readonly key?: string;
  /** Whether nights follow the metric, so that a suite's `maxSlowdown` can limit it. */
  readonly isWatched: boolean;
  /** A smaller difference of the means is no slowdown, whatever their ratio is. */
  readonly least: number;
  /** Whether it adds up the effects of faults. It then varies much from seed to seed, and grows with the failover time. */
  readonly isOfFaults: boolean;
}
