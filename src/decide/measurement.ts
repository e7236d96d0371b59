/** What one run has measured, as studies, nights and comparisons store it and decide on it. */
import { z } from "zod";
import { groupBy } from "../../core/history/group.ts";
import { rankOf } from "../../core/statistics/rank.ts";
import { sumOf } from "../../core/statistics.ts";
import type { Period } from "../../core/timeline/periods.ts";
import type { MeasuredRun } from "../metrics/measured-run.ts";
import { Figure, type Metric } from "../metrics/metric.ts";
import { kindOf, metricOf } from "../metrics/table.ts";
import { watchDelays } from "../metrics/watches.ts";

/** Milliseconds to three digits, each with its count. Null stands for what was never served. */
export const Histogram = z.array(z.tuple([z.number().nullable(), z.number()]).readonly()).readonly();
export type Histogram = z.infer<typeof Histogram>;

export const MeasurementFields = z.object({
  seed: z.number(),
  /** A run whose figures do not count, such as a run that has not passed, has none. */
  figures: z.record(z.string(), Figure).readonly(),
  /** The times behind the percentiles among `figures`, by `histogramName`. */
  histograms: z.record(z.string(), Histogram).readonly().exactOptional(),
  /** For the metrics that the run could not see: the reason, and the remedy. */
  missing: z.record(z.string(), z.string()).readonly().exactOptional(),
});
export interface Measurement extends Readonly<z.infer<typeof MeasurementFields>> {}
export const Measurement: z.ZodType<Measurement> = MeasurementFields;

/** With `periods`, only those parts of the load count, and every metric must be `isDiluted`. */
export function measure(
  run: MeasuredRun,
  metrics: readonly string[],
  periods?: readonly Period[],
): Measurement {
  const { figures, missing } = run.figures(metrics, periods);
  const histograms: Record<string, Histogram> = {};
  for (const metric of Object.keys(figures).map(metricOf))
    if (rankIn(metric) !== undefined) histograms[histogramName(metric)] ??= histogramOf(run, metric, periods);
  return {
    seed: run.run.plan.seed,
    figures,
    ...(Object.keys(histograms).length > 0 && { histograms }),
    ...(Object.keys(missing).length > 0 && { missing }),
  };
}

function histogramOf(run: MeasuredRun, metric: Metric, periods?: readonly Period[]): Histogram {
  // An event that never came is among the delays, with the time for which it was awaited.
  if (metric.lagPercentile !== undefined) return (watchDelays(run, periods).delays ?? []) as Histogram;
  const { latencies } = run.sample(metric.name, periods) as { readonly latencies: Float64Array };
  const bucketOf = (ms: number): number | null => (ms < Infinity ? Number(ms.toPrecision(3)) : null);
  return [...groupBy([...latencies], bucketOf)].map(([ms, { length }]) => [ms, length]);
}

/** For a percentile, the share of the times that are at most as long. */
export function rankIn({ percentile, lagPercentile }: Metric): number | undefined {
  return percentile ?? lagPercentile;
}

/** The percentiles of the same times share a histogram, which has the name of their median. */
export function histogramName({ name, lagPercentile }: Metric): string {
  const kind = kindOf(name);
  return lagPercentile !== undefined ? "watch-lag" : kind === undefined ? "latency" : `latency.${kind}`;
}

export function countIn(histogram: Histogram): number {
  return sumOf(histogram.map(([, count]) => count));
}

export function shareAbove(histogram: Histogram, limit: number): number {
  return countIn(histogram.filter(([ms]) => ms === null || ms > limit)) / countIn(histogram);
}

/** The nearest rank among the times of all these runs. A mean of their own percentiles would hide a few bad runs. */
export function pooledPercentile(histograms: readonly Histogram[], share: number): number {
  const served = histograms.flat().flatMap(([ms, count]) => (ms === null ? [] : { ms, count }));
  let left = rankOf(share, sumOf(histograms.map(countIn)));
  for (const { ms, count } of served.sort((a, b) => a.ms - b.ms)) {
    if (left < count) return ms;
    left -= count;
  }
  return Infinity;
}
