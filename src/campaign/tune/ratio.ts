/** Compares two configurations that ran with the same seeds, by the ratio of their means. */

import { z } from "zod";
import { numberOr } from "../../../core/result/schemas.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { Interval } from "../../../core/statistics.ts";
import type { Metric, Sample } from "./metrics.ts";
import { fewestPairs, LEVEL, pairsNeeded } from "./paired.ts";

export const Comparison = z
  .object({
    /** `equivalent` if the whole interval is within the margin; else `better` or `worse` if it excludes 1. */
    verdict: z.enum(["better", "worse", "equivalent", "undecided"]),
    /** This configuration's mean, divided by the other's. Not a number if both are 0. */
    ratio: Interval,
    /** The interval's confidence level. With too few seeds it is lower than a verdict needs. */
    confidence: z.number(),
    /** If undecided: about how many seeds in all would decide, provided that the measured ratio is true. */
    seedsNeeded: numberOr(Infinity).exactOptional(),
  })
  .readonly();
export type Comparison = z.infer<typeof Comparison>;

export interface Criteria extends Pick<Metric, "better"> {
  /** In percent. */
  readonly margin: number;
  /** How many configurations compete. */
  readonly configurations: number;
  /** How many comparisons share the level of significance; by default those among the configurations. */
  readonly tests?: number;
  /** Whether a ratio that is measured within the margin is undecided, even if its interval excludes 1. */
  readonly ignoresSmallDifferences?: boolean;
}

/** What two configurations measured with one seed. Neither is negative. */
export type Pair = readonly [own: number, other: number];

/** The runs of one configuration. */
interface Runs {
  readonly readings: readonly {
    readonly seed: number;
    readonly samples: { readonly [metric: string]: Sample };
  }[];
}

/** A seed without data for both gives a pair of zeros. */
export function pairsOf(metric: string, own: Runs, other: Runs): readonly Pair[] {
  const values = new Map(other.readings.map(({ seed, samples }) => [seed, samples[metric]?.value]));
  return own.readings.map(({ seed, samples }) => {
    const [a, b] = [samples[metric]?.value, values.get(seed)];
    return a === undefined || b === undefined ? [0, 0] : [a, b];
  });
}

const MOST_SUBSETS = 1 << 17;

/**
 * Bonferroni's correction counts all pairs of configurations, since the same data choose the one that the others are
 * compared with. A single pair counts twice, which leaves room for skewed data.
 */
function testsAmong(configurations: number): number {
  return Math.max(2, (configurations * (configurations - 1)) / 2);
}

/** With fewer seeds than this, every comparison is undecided, whatever is measured. */
export function fewestSeeds(configurations: number): number {
  return fewestPairs(testsAmong(configurations));
}

/** `all` has a pair for each seed. A pair of zeros says nothing about the ratio. */
export function compare(all: readonly Pair[], criteria: Criteria): Comparison {
  const { better, margin, tests = testsAmong(criteria.configurations) } = criteria;
  const pairs = all.filter(([own, other]) => own + other > 0);
  if (pairs.length === 0)
    return { verdict: "undecided", ratio: { value: Number.NaN, low: 0, high: Infinity }, confidence: 1 };
  const ratio = ratioInterval(pairs, LEVEL / 2 / tests);
  const confidence = 1 - Math.max(LEVEL / tests, 2 / (1 << Math.min(30, pairs.length)));
  const bound = 1 + margin / 100;
  const isClose = (value: number): boolean => 1 / bound < value && value < bound;
  const isIgnored = criteria.ignoresSmallDifferences === true && isClose(ratio.value);
  if (pairs.length >= fewestPairs(tests)) {
    if (isClose(ratio.low) && isClose(ratio.high)) return { verdict: "equivalent", ratio, confidence };
    if ((ratio.low > 1 || ratio.high < 1) && !isIgnored)
      return {
        verdict: (ratio.high < 1 ? "less" : "more") === better ? "better" : "worse",
        ratio,
        confidence,
      };
  }
  const toExclude = (value: number): number =>
    pairsNeeded(
      pairs.map(([own, other]) => own - value * other),
      tests,
    );
  const forEquivalence = isClose(ratio.value) ? Math.max(toExclude(bound), toExclude(1 / bound)) : Infinity;
  const needed = Math.max(pairs.length + 1, Math.min(isIgnored ? Infinity : toExclude(1), forEquivalence));
  return {
    verdict: "undecided",
    ratio,
    confidence,
    seedsNeeded: Math.ceil((needed * all.length) / pairs.length),
  };
}

/**
 * The ratios that a paired permutation test does not reject, at the level `tail` on each side. Flipping the signs of a
 * subset changes the test's outcome exactly at that subset's own ratio, so the bounds are quantiles of those ratios.
 * Where the subsets are too few for such a quantile, the bounds are the extremes, which are those of single pairs.
 */
function ratioInterval(pairs: readonly Pair[], tail: number): Interval {
  const ratioOf = (isChosen: (index: number) => boolean): number => {
    let [own, other] = [0, 0];
    pairs.forEach((pair, index) => {
      if (!isChosen(index)) return;
      own += pair[0];
      other += pair[1];
    });
    return own / other;
  };
  const possible = 1 << Math.min(30, pairs.length);
  const count = Math.min(possible, MOST_SUBSETS, Math.ceil(20 / tail));
  const random = seededRandom(0);
  // The first subset is the empty one, which stands for the observed signs and counts on both sides.
  const ratios = new Float64Array(count)
    .map((_, subset) =>
      ratioOf((i) => (count === possible || subset === 0 ? ((subset >> i) & 1) === 1 : random.chance(0.5))),
    )
    .filter((ratio) => !Number.isNaN(ratio))
    .sort();
  const rank = Math.floor(tail * count) - (count - ratios.length);
  const singles = pairs.map(([own, other]) => own / other);
  return {
    value: ratioOf(() => true),
    low: ratios[rank] ?? Math.min(...singles),
    high: ratios[ratios.length - 1 - rank] ?? Math.max(...singles),
  };
}
