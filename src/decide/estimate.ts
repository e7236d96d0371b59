/** The figure of several runs, as every table shows it. */
import { type Interval, sumOf } from "../../core/statistics.ts";
import type { Figure, Metric } from "../metrics/metric.ts";
import { metricOf, possible } from "../metrics/table.ts";
import {
  type Histogram,
  histogramName,
  type Measurement,
  pooledPercentile,
  rankIn,
  shareAbove,
} from "./measurement.ts";
import { lowerBound, upperBound } from "./test.ts";

/** `low` and `high` are the bounds of the test, without its room for rare events. `high` may be infinite. */
export interface Estimate extends Interval {
  /** How many runs have the metric. */
  readonly runs: number;
  /** Set if the true figure is at least `value`. */
  readonly isUnfinished?: true;
}

/** A run that has measured the metric. A percentile that was stored without its histogram counts as a plain value. */
export interface Observed extends Figure {
  readonly seed: number;
  readonly histogram: Histogram | undefined;
}

/** Lowest seed first. */
export function observedIn(runs: readonly Measurement[], metric: Metric): Observed[] {
  return runs
    .flatMap(({ seed, figures: { [metric.name]: figure }, histograms }) => {
      const histogram = rankIn(metric) === undefined ? undefined : histograms?.[histogramName(metric)];
      return figure === undefined ? [] : { ...figure, seed, histogram };
    })
    .sort((a, b) => a.seed - b.seed);
}

/** Undefined unless every run has one. */
export function histogramsOf(runs: readonly Observed[]): Histogram[] | undefined {
  const all = runs.flatMap(({ histogram }) => (histogram ? [histogram] : []));
  return all.length === runs.length ? all : undefined;
}

/** Whether some run has only a lower bound. A histogram of requests has none, since it counts the unserved ones as infinite. */
export function hasLowerBound(metric: Metric, runs: readonly Observed[], hasHistograms: boolean): boolean {
  return !(hasHistograms && metric.ofRequests) && runs.some(({ isUnfinished }) => isUnfinished);
}

/** The mean of the runs, their maximum, or the percentile of all their times. Undefined if no run has the metric. */
export function estimate(name: string, measured: readonly Measurement[]): Estimate | undefined {
  const metric = metricOf(name);
  const runs = observedIn(measured, metric);
  if (runs.length === 0) return undefined;
  const values = runs.map(({ value }) => value);
  const most = values.reduce((a, b) => Math.max(a, b));
  const unfinished = { value: most, low: 0, high: Infinity, runs: runs.length, isUnfinished: true } as const;
  const histograms = histogramsOf(runs);
  const interval = histograms
    ? percentileOf(histograms, rankIn(metric) as number)
    : metric.isMaximum
      ? { value: most, low: most, high: Infinity }
      : possible(name, {
          value: sumOf(values) / runs.length,
          low: lowerBound(values),
          high: upperBound(values),
        });
  if (interval.value === Infinity) return unfinished;
  return hasLowerBound(metric, runs, histograms !== undefined)
    ? { ...unfinished, value: interval.value, low: interval.low }
    : { ...interval, runs: runs.length };
}

function percentileOf(histograms: readonly Histogram[], rank: number): Interval {
  const value = pooledPercentile(histograms, rank);
  const times = [...new Set(histograms.flat().flatMap(([ms]) => ms ?? []))].sort((a, b) => a - b);
  /** The shortest time above which so few of a run's times lie, according to this bound. */
  const shortest = (bound: (shares: readonly number[]) => number): number => {
    let [low, high] = [0, times.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (bound(histograms.map((each) => shareAbove(each, times[middle] as number))) <= 1 - rank)
        high = middle;
      else low = middle + 1;
    }
    return times[low] ?? Infinity;
  };
  return { value, low: Math.min(value, shortest(lowerBound)), high: Math.max(value, shortest(upperBound)) };
}
