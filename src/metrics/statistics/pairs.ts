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
  /** The sides whose value is only a lower bound, if there are any. */
  readonly bounds?: readonly ("a" | "b")[];
}

/**
 * The runs are of one test or configuration. Values of one seed are paired, and the others in their order: the statistical test also
 * holds for independent runs, with less power.
 */
export function paired(metric: string, a: readonly Pairable[], b: readonly Pairable[]): Paired[] {
  const [before, after] = [valuesOf(metric, a), valuesOf(metric, b)];
  const spare = [...before.keys()].filter((seed) => !after.has(seed)).values();
  const boundsIn = (runs: readonly Pairable[]): ReadonlySet<number> =>
    new Set(runs.flatMap(({ seed, lowerBounds }) => (lowerBounds?.includes(metric) ? seed : [])));
  const cut = { a: boundsIn(a), b: boundsIn(b) };
  return [...after].flatMap(([seed, value]) => {
    const other = before.has(seed) ? seed : spare.next().value;
    if (other === undefined) return [];
    const bounds = (["a", "b"] as const).filter((side) => cut[side].has(side === "a" ? other : seed));
    return { seed, a: before.get(other) as number, b: value, ...(bounds.length > 0 && { bounds }) };
  });
}

/** The pairs in which this side has its true value. Only those can show that the other side is higher. */
export function exactIn(pairs: readonly Paired[], side: "a" | "b"): readonly Paired[] {
  return pairs.filter(({ bounds }) => !bounds?.includes(side));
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
