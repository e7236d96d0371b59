/** Operations as numbers over time: what the plots draw. Times in seconds, latencies in milliseconds. */

import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Reading } from "../../core/timeline/clocks.ts";

export type Outcome = Operation["type"];
export const OUTCOMES: readonly Outcome[] = ["ok", "fail", "info"];

export interface LatencyPoint {
  readonly second: number;
  readonly ms: number;
  readonly type: Outcome;
}

/** Latency of each completed operation at the time of its invocation. */
export function latencies(operations: readonly Operation[]): LatencyPoint[] {
  const points: LatencyPoint[] = [];
  for (const { invokeTime, completeTime, type } of operations) {
    if (!Number.isFinite(completeTime)) continue;
    // Zero has no place on a logarithmic axis.
    points.push({ second: invokeTime / 1e9, ms: Math.max(0.001, (completeTime - invokeTime) / 1e6), type });
  }
  return points;
}

/** The completed operations of one function, or of several rare ones. */
export interface Kind {
  readonly name: string;
  readonly points: readonly LatencyPoint[];
}

/** At most `most` kinds, the most frequent first. If there are more functions, the last kind holds all the rest. */
export function kindsOf(operations: readonly Operation[], most: number): Kind[] {
  const all = [...groupBy(operations, ({ f }) => f)]
    .map(([name, own]) => ({ name, points: latencies(own) }))
    .filter(({ points }) => points.length > 0)
    .sort((a, b) => b.points.length - a.points.length);
  if (all.length <= most) return all;
  const rest = all.splice(most - 1);
  return [...all, { name: `${rest.length} other kinds`, points: rest.flatMap(({ points }) => points) }];
}

/** At most about `limit` of the readings. Each slice of time keeps its first, last, least and greatest. */
export function outline(readings: readonly Reading[], limit: number): readonly Reading[] {
  if (readings.length <= limit) return readings;
  const width = (4 * (readings.at(-1) as Reading).time) / limit;
  return [...groupBy(readings, ({ time }) => Math.floor(time / width)).values()].flatMap((own) => {
    const sorted = own.toSorted((a, b) => a.offset - b.offset);
    return own.filter((each) => [own[0], own.at(-1), sorted[0], sorted.at(-1)].includes(each));
  });
}

export const QUANTILES = [
  { name: "median", q: 0.5 },
  { name: "p95", q: 0.95 },
  { name: "p99", q: 0.99 },
  { name: "max", q: 1 },
] as const;

/** A slice of time, half open. */
export interface Slice {
  readonly second: number;
  readonly until: number;
}

export interface Quantile extends Slice {
  readonly name: (typeof QUANTILES)[number]["name"];
  /** Null if nothing succeeded in the slice. */
  readonly ms: number | null;
}

/** Cuts [from, until) into equal slices, at most `most`, none shorter than half a second. */
export function slices(from: Nanos, until: Nanos, most: number): Slice[] {
  const start = from / 1e9;
  const length = Math.max(0, until / 1e9 - start);
  const count = Math.max(1, Math.min(most, Math.floor(length / 0.5)));
  const width = length / count;
  return Array.from({ length: count }, (_, i) => ({
    second: start + i * width,
    until: start + (i + 1) * width,
  }));
}

function sliceAt(all: readonly Slice[], second: number): number {
  const first = all[0] as Slice;
  const width = first.until - first.second || 1;
  return Math.max(0, Math.min(all.length - 1, Math.floor((second - first.second) / width)));
}

/** Quantiles of the latencies of successful operations, by slice. */
export function quantiles(points: readonly LatencyPoint[], all: readonly Slice[]): Quantile[] {
  const samples = all.map(() => [] as number[]);
  for (const { second, ms, type } of points) {
    if (type === "ok") (samples[sliceAt(all, second)] as number[]).push(ms);
  }
  return samples.flatMap((sample, i) => {
    sample.sort((a, b) => a - b);
    const slice = all[i] as Slice;
    return QUANTILES.map(({ name, q }) => ({
      ...slice,
      name,
      ms: sample[Math.max(0, Math.ceil(q * sample.length) - 1)] ?? null,
    }));
  });
}

export interface Rate extends Slice {
  readonly type: Outcome;
  /** Completions per second. */
  readonly rate: number;
}

export function rates(operations: readonly Operation[], all: readonly Slice[]): Rate[] {
  const counts = all.map(() => ({ ok: 0, fail: 0, info: 0 }));
  for (const { completeTime, type } of operations) {
    if (Number.isFinite(completeTime))
      (counts[sliceAt(all, completeTime / 1e9)] as { [type in Outcome]: number })[type]++;
  }
  return all.flatMap((slice, i) =>
    OUTCOMES.map((type) => ({
      ...slice,
      type,
      rate: (counts[i] as { [type in Outcome]: number })[type] / (slice.until - slice.second || 1),
    })),
  );
}
