/** Sums up the runs of one configuration. */

import { estimate } from "../../decide/estimate.ts";
import { type Measurement, pooledPercentile } from "../../decide/measurement.ts";
import { type Curve, type Curves, meanCurves } from "./load/profile.ts";
import type { Reading } from "./reading.ts";
import type { Figures } from "./words.ts";

/** The metrics, and the changes of leader, which every study measures. */
export function withLeaderChanges(metrics: readonly string[]): readonly string[] {
  return [...new Set([...metrics, "leader-changes"])];
}

export function figuresOf(
  metrics: readonly string[],
  runs: readonly Measurement[],
): Required<Pick<Figures, "figures" | "lowerBounds">> {
  const known = metrics.flatMap((metric) => {
    const own = estimate(metric, runs);
    return own ? { metric, ...own } : [];
  });
  return {
    figures: Object.fromEntries(known.map(({ metric, value, low, high }) => [metric, { value, low, high }])),
    lowerBounds: known.flatMap(({ metric, isUnfinished }) => (isUnfinished ? metric : [])),
  };
}

export function curvesOfAll(readings: readonly Reading[]): Curves {
  const means = meanCurves(readings.flatMap(({ curves }) => curves ?? []));
  const all = readings.flatMap(({ histograms }) => (histograms?.latency ? [histograms.latency] : []));
  if (all.length === 0 || means.percentiles === undefined) return means;
  const points: Curve = means.percentiles.map(([percent]) => [percent, pooledPercentile(all, percent / 100)]);
  return { ...means, percentiles: points.filter(([, ms]) => Number.isFinite(ms)) };
}
