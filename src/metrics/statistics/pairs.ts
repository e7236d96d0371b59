/** Pairs the runs of two sides, so that neither the plan nor the drawn faults make a difference within a pair. */
import { groupBy } from "../../../core/history/group.ts";
import type { Pair } from "./ratio.ts";

export interface Pairable {
  readonly seed: number;
  readonly figures?: Readonly<Record<string, number>>;
}

/** What A and B have measured of one figure. The seed is that of B. */
export interface Paired {
  readonly seed: number;
  readonly a: number;
  readonly b: number;
}

/**
 * The runs are of one test or configuration. Values of one seed are paired, and the others in their order: the statistical test also
 * holds for independent runs, with less power.
 */
export function paired(metric: string, a: readonly Pairable[], b: readonly Pairable[]): Paired[] {
  const [before, after] = [valuesOf(metric, a), valuesOf(metric, b)];
  const spare = [...before].filter(([seed]) => !after.has(seed)).values();
  return [...after].flatMap(([seed, value]) => {
    const other = before.get(seed) ?? spare.next().value?.[1];
    return other === undefined ? [] : { seed, a: other, b: value };
  });
}

/** By their seeds, in ascending order. */
export function valuesOf(metric: string, trials: readonly Pairable[]): ReadonlyMap<number, number> {
  return new Map(
    trials
      .toSorted((x, y) => x.seed - y.seed)
      .flatMap(({ seed, figures }) => (figures?.[metric] === undefined ? [] : [[seed, figures[metric]]])),
  );
}

/**
 * Scales each pair to a sum of 1, so that neither a slow test nor one long outage outweighs the other pairs. Tests draw
 * the same faults from the same seed, so all pairs of one seed count as one. Values are raised to `least`, which is above 0.
 */
export function sharesBySeed(pairs: readonly Paired[], least: number): Pair[] {
  const shareOf = ({ a, b }: Paired): number => 1 / (1 + Math.max(a, least) / Math.max(b, least));
  return [...groupBy(pairs, ({ seed }) => seed).values()].map((same) => {
    const share = same.reduce((sum, pair) => sum + shareOf(pair), 0) / same.length;
    return [share, 1 - share];
  });
}
