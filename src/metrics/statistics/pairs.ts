/** Pairs the runs of two sides, so that neither the plan nor the drawn faults make a difference within a pair. */
import { groupBy } from "../../../core/history/group.ts";
import type { Metric } from "../metric.ts";
import { meanFor, type Pair } from "./ratio.ts";

export interface Pairable {
  readonly seed: number;
  readonly figures?: Readonly<Record<string, number>>;
  /** The metrics whose true value may be higher than the figure. */
  readonly lowerBounds?: readonly string[] | undefined;
}

/** What A and B have measured of one figure. The seed is that of B. */
export interface Paired {
  readonly seed: number;
  readonly a: number;
  readonly b: number;
  /** The most that each side can truly be, if one of the values is only a lower bound. */
  readonly most?: Readonly<Record<"a" | "b", number>>;
}

/**
 * The runs are of one test or configuration. Values of one seed are paired, and the others in their order: the statistical test also
 * holds for independent runs, with less power.
 */
export function paired(metric: string, a: readonly Pairable[], b: readonly Pairable[]): Paired[] {
  const [before, after] = [valuesOf(metric, a), valuesOf(metric, b)];
  const spare = [...before.keys()].filter((seed) => !after.has(seed)).values();
  const topsIn = (runs: readonly Pairable[]): ReadonlyMap<number, number> =>
    new Map(runs.map((run) => [run.seed, mostIn(metric, run) ?? Infinity]));
  const tops = { a: topsIn(a), b: topsIn(b) };
  return [...after].flatMap(([seed, value]) => {
    const other = before.has(seed) ? seed : spare.next().value;
    if (other === undefined) return [];
    const pair = { seed, a: before.get(other) as number, b: value };
    const most = { a: tops.a.get(other) as number, b: tops.b.get(seed) as number };
    return most.a > pair.a || most.b > pair.b ? { ...pair, most } : pair;
  });
}

/** The most that a figure of the run can truly be, which may be infinite. Undefined if the run lacks that figure. */
export function mostIn(metric: string, { figures = {}, lowerBounds }: Pairable): number | undefined {
  const value = figures[metric];
  return value !== undefined && lowerBounds?.includes(metric) ? Infinity : value;
}

/** The pairs with these sides at their upper bounds. A pair that lacks such a bound is left out. */
export function atMost(pairs: readonly Paired[], ...sides: readonly ("a" | "b")[]): Paired[] {
  const at = (pair: Paired, side: "a" | "b"): number =>
    (sides.includes(side) ? (pair.most ?? pair) : pair)[side];
  return pairs
    .map((pair) => ({ seed: pair.seed, a: at(pair, "a"), b: at(pair, "b") }))
    .filter(({ a, b }) => a + b < Infinity);
}

/** Whether some values of this side are only lower bounds. */
export function hasBounds(pairs: readonly Paired[], side: "a" | "b"): boolean {
  return pairs.some((pair) => pair.most !== undefined && pair.most[side] > pair[side]);
}

/** By their seeds, in ascending order. */
export function valuesOf(metric: string, trials: readonly Pairable[]): ReadonlyMap<number, number> {
  return new Map(
    trials
      .toSorted((x, y) => x.seed - y.seed)
      .flatMap(({ seed, figures }) => (figures?.[metric] === undefined ? [] : [[seed, figures[metric]]])),
  );
}

/** The means of B and of A with each seed. Tests draw the same faults from one seed, so its pairs count as one. */
export function bySeed(metric: Metric, pairs: readonly Paired[]): Pair[] {
  return [...groupBy(pairs, ({ seed }) => seed).values()].map((same) => [
    meanIn(metric, same, "b"),
    meanIn(metric, same, "a"),
  ]);
}

export function meanIn(metric: Metric, pairs: readonly Paired[], side: "a" | "b"): number {
  return meanFor(
    metric,
    pairs.map((pair) => pair[side]),
  );
}
