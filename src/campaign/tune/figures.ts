/** Sums up the runs of one configuration. */

import type { Interval } from "../../../core/statistics.ts";
import { sumOf } from "../../../core/statistics.ts";
import type { Figure } from "../../metrics/metric.ts";
import { fewestPairs, interval, rateOfNothing } from "../../metrics/statistics/paired.ts";
import { roomForRareRuns, SEEDS_FOR_RARE_EVENTS } from "../../metrics/statistics/rare.ts";
import { kindOf, metricOf, possible } from "../../metrics/table.ts";
import { isLagOpen } from "../../metrics/watches.ts";
import { PooledLatencies } from "./load/latencies.ts";
import { type Curve, type Curves, meanCurves } from "./load/profile.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";
import type { Figures } from "./words.ts";

/** The metrics, and the changes of leader, which every study measures. */
export function withLeaderChanges(metrics: readonly string[]): readonly string[] {
  return [...new Set([...metrics, "leader-changes"])];
}

/**
 * These metrics come first, and then those of each kind of operation. The interval of a mean takes long to compute, so
 * it is left unbounded unless it `isNeeded`.
 */
export function figuresOf(
  metrics: readonly string[],
  readings: readonly Reading[],
  isNeeded: (metric: string) => boolean,
): Figures {
  const isAsked = (metric: string): boolean => metrics.includes(metric.replace(/\..*/s, ""));
  const ofKinds = readings.flatMap(({ samples }) => Object.keys(samples)).filter(isAsked);
  const figures: { [metric: string]: Interval } = {};
  const lowerBounds: string[] = [];
  for (const metric of new Set([...withLeaderChanges(metrics), ...ofKinds.sort()])) {
    const own = readings.filter(({ samples }) => metric in samples);
    if (own.length === 0) continue;
    const [estimate, isLowerBound] =
      maximumOf(metric, own) ??
      percentileOf(metric, own) ??
      lagOf(metric, own) ??
      estimatedMean(metric, own, isNeeded(metric));
    figures[metric] = estimate;
    // A run that could not see the metric may have had any value.
    if (isLowerBound || readings.some(({ missing }) => missing?.[metric])) lowerBounds.push(metric);
  }
  return { figures, lowerBounds };
}

/**
 * How many times as far an interval reaches if a study looks at it after each round. With these factors, a log-normal
 * mean or a uniform maximum that is just over its limit passes in under 5% of the studies, and without them in 9% and 13%.
 */
const REACH = { early: 2, maximum: 1.5, other: 1.3 };

/**
 * Widens the intervals that decide limits, for repeated looks and for slow runs that a few seeds may have missed. The
 * bound for events that no run has shown needs neither.
 */
export function forLimits({ addsSeeds, limits }: Study, own: Figures, seeds: number): Figures {
  const figures = { ...own.figures };
  for (const [metric, { value, low, high }] of Object.entries(figures)) {
    if (!(metric in limits) || value === 0) continue;
    const late = metricOf(metric).isMaximum ? REACH.maximum : REACH.other;
    const reach = !addsSeeds ? 1 : seeds < SEEDS_FOR_RARE_EVENTS ? REACH.early : late;
    figures[metric] = possible(metric, {
      value,
      low: value - reach * (value - low),
      high: Math.max(value + reach * (high - value), roomOf(metric, seeds) * high),
    });
  }
  return { ...own, figures };
}

/** The room that a limit needs after so many seeds. A few slow runs hardly move the median of all requests, or a throughput. */
export function roomOf(metric: string, seeds: number): number {
  const { better, percentile, lagPercentile } = metricOf(metric);
  return better === "less" && (percentile ?? lagPercentile) !== 0.5 ? roomForRareRuns({}, seeds) : 1;
}

/** The figures with the intervals that decide limits. */
export function limitedFigures(
  study: Study,
  readings: readonly Reading[],
  needsInterval: (metric: string) => boolean,
): Figures {
  const own = forLimits(study, figuresOf(study.metrics, readings, needsInterval), readings.length);
  const figures = { ...own.figures };
  for (const metric of Object.keys(study.limits)) {
    const seen = figures[metric];
    if (seen?.high === 0) figures[metric] = { ...seen, high: boundOfUncounted(metric, readings) };
  }
  return { ...own, figures };
}

export function curvesOfAll(readings: readonly Reading[]): Curves {
  const means = meanCurves(readings.flatMap(({ curves }) => curves ?? []));
  const pool = poolOf(readings.filter(({ curves }) => curves));
  if (pool === undefined || means.percentiles === undefined) return means;
  const points: Curve = means.percentiles.map(([percent]) => [percent, pool.percentile(percent / 100)]);
  return { ...means, percentiles: points.filter(([, ms]) => Number.isFinite(ms)) };
}

type Estimate = readonly [Interval, isLowerBound: boolean];

/** What one run has not seen could raise a mean or a maximum by any amount. */
function hasBound(samples: readonly Figure[]): boolean {
  return samples.some(({ isUnfinished }) => isUnfinished);
}

function unbounded(value: number): Interval {
  return { value, low: 0, high: Infinity };
}

function estimatedMean(metric: string, readings: readonly Reading[], hasBounds: boolean): Estimate {
  const samples = readings.flatMap(({ samples }) => samples[metric] ?? []);
  const values = samples.map(({ value }) => value);
  const mean = hasBounds ? possible(metric, interval(values)) : unbounded(sumOf(values) / values.length);
  const exposure = sumOf(samples.map(({ exposure = 0 }) => exposure));
  const ofNothing = exposure > 0 ? rateOfNothing(exposure) : boundOfNothing(values.length);
  const isUnseen = mean.value === 0 && metricOf(metric).better === "less";
  return [isUnseen ? possible(metric, { ...mean, high: ofNothing }) : mean, hasBound(samples)];
}

/** Runs without an event say nothing about its size. They bound a figure only if they would have shown a rare event. */
function boundOfNothing(runs: number): number {
  return runs < SEEDS_FOR_RARE_EVENTS ? Infinity : 0;
}

/** An event that is counted has a least size, so runs without one cannot prove a limit below this. */
function boundOfUncounted(metric: string, readings: readonly Reading[]): number {
  const { unit, ofRequests } = metricOf(metric);
  if (unit === "/run") return rateOfNothing(readings.length);
  const requests = unit === "%" && ofRequests ? poolOf(readings, kindOf(metric))?.requests : undefined;
  return requests ? 100 * rateOfNothing(requests) : 0;
}

/** The 95% confidence bound for the end of a uniform distribution, such as that of election timeouts. */
function endOfUniform(values: readonly number[]): number {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  if (least === most) return values.length < fewestPairs(1) ? Infinity : most;
  return least + (most - least) * Math.exp(-Math.log(0.05) / (values.length - 1));
}

/**
 * One run beyond a limit breaks that limit, so the interval begins at the maximum. Its end must also hold for the runs
 * with an event alone, since the other runs do not show how large an event can be. Rarer events may exceed that end.
 */
function maximumOf(metric: string, readings: readonly Reading[]): Estimate | undefined {
  if (!metricOf(metric).isMaximum) return undefined;
  const samples = readings.flatMap(({ samples }) => samples[metric] ?? []);
  const values = samples.map(({ value }) => value);
  const [most, events] = [Math.max(...values), values.filter((value) => value > 0)];
  const high = most === 0 ? boundOfNothing(values.length) : Math.max(...[values, events].map(endOfUniform));
  return [{ value: most, low: most, high }, hasBound(samples)];
}

function percentileOf(metric: string, readings: readonly Reading[]): Estimate | undefined {
  const { percentile } = metricOf(metric);
  const pool = percentile && poolOf(readings, kindOf(metric));
  return pool ? pooledPercentile(pool, percentile, readings) : undefined;
}

/** A percentile among the requests without a response is at least the timeout. */
function pooledPercentile(pool: PooledLatencies, percentile: number, readings: readonly Reading[]): Estimate {
  const known = pool.interval(percentile);
  const { value, low, high } = known;
  if (Number.isFinite(value)) return [known, false];
  const timeout = 1_000 * (readings[0]?.load?.timeout ?? 0);
  return [{ value: timeout, low: Math.min(low, timeout), high }, true];
}

function lagOf(metric: string, readings: readonly Reading[]): Estimate | undefined {
  const { lagPercentile } = metricOf(metric);
  const all = readings.flatMap(({ watchLags }) => (watchLags?.event?.length ? [watchLags] : []));
  if (lagPercentile === undefined || all.length < readings.length) return undefined;
  const [events, overdue] = [new PooledLatencies(all, "event"), new PooledLatencies(all, "overdue")];
  return [events.interval(lagPercentile), isLagOpen(lagPercentile, overdue.requests, events.requests)];
}

/** Undefined if some of the runs have kept only their percentiles. */
function poolOf(readings: readonly Reading[], kind?: string): PooledLatencies | undefined {
  const all = readings.flatMap(({ latencies }) => (latencies ? [latencies] : []));
  return all.length === readings.length ? new PooledLatencies(all, kind) : undefined;
}
