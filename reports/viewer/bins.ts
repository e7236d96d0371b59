/**
 * Counts requests in bins of time. The browser does so for the operations that the file holds, and the writer of the file
 * for a history that is too long to hold. Times are in microseconds.
 */

import { atRank } from "../../core/statistics/rank.ts";

/** Columns with a row for each request. */
export interface Requests {
  readonly from: ArrayLike<number>;
  /** It is -1 if the request never completed. */
  readonly took: ArrayLike<number>;
  /** 0 ok, 1 fail, 2 info. */
  readonly type: ArrayLike<number>;
}

export interface Bin {
  readonly from: number;
  readonly until: number;
  /** How many requests completed in the bin, for each outcome. */
  readonly counts: readonly number[];
  /** The `QUANTILES` of the latencies of the successful requests that were sent in the bin; empty without any. */
  readonly latencies: readonly number[];
}

export const QUANTILES = [
  { name: "median", share: 0.5 },
  { name: "p95", share: 0.95 },
  { name: "p99", share: 0.99 },
  { name: "max", share: 1 },
] as const;

/** A summary knows a latency only as one of so many levels between two powers of ten. */
export const LEVELS = 16;

/** The bins that cover a window of a run. Their edges are multiples of `width`, but the run's last bin reaches to its `end`. */
export function binsOf(
  { from, took, type }: Requests,
  window: Readonly<Record<"from" | "until" | "width" | "end", number>>,
  isCounted: (row: number) => boolean,
): Bin[] {
  const { width, end } = window;
  const last = Math.max(0, Math.floor(end / width) - 1);
  const binAt = (time: number): number => Math.max(0, Math.min(last, Math.floor(time / width)));
  const first = binAt(window.from);
  const bins = Array.from({ length: binAt(window.until) - first + 1 }, (_, i) => ({
    from: (first + i) * width,
    until: first + i === last ? end : (first + i + 1) * width,
    counts: [0, 0, 0],
    latencies: [] as number[],
  }));
  for (let row = 0; row < took.length; row++) {
    const latency = took[row] as number;
    if (latency < 0 || !isCounted(row)) continue;
    const sent = from[row] as number;
    const outcome = type[row] as number;
    const counts = bins[binAt(sent + latency) - first]?.counts;
    if (counts !== undefined) counts[outcome] = (counts[outcome] as number) + 1;
    if (outcome === 0) bins[binAt(sent) - first]?.latencies.push(latency);
  }
  return bins.map((bin) => ({ ...bin, latencies: quantilesOf(bin.latencies) }));
}

/** The `QUANTILES`; none for no values. */
export function quantilesOf(values: readonly number[]): number[] {
  const sorted = new Float64Array(values).sort();
  return QUANTILES.flatMap(({ share }) => atRank(sorted, share) ?? []);
}

/** For a window of this `span`. A bin covers several `interval`s between requests, since a rate would otherwise be noise. */
export function binWidth(span: number, interval: number): number {
  const smooth = Math.max(4 * interval, Math.min(span / 100, 20 * interval));
  return roundStep(Math.max(span / 400, Math.min(1e6, smooth)));
}

/** The least number of the form 1, 2 or 5 times a power of ten that is at least `least`, and at least 1. */
export function roundStep(least: number): number {
  const power = Number(`1e${Math.max(0, Math.floor(Math.log10(least)))}`);
  return power * ([1, 2, 5].find((factor) => power * factor >= least) ?? 10);
}
