/**
 * Compares two configurations that ran with the same seeds, by the ratio of their means. The ratio's interval is a
 * confidence sequence: it holds for all numbers of seeds at once, so a caller may look after every seed, and stop at the
 * first verdict. Studies, nights and comparisons all decide by this interval.
 */

import { z } from "zod";
import { numberOr } from "../../../core/result/schemas.ts";
import { Interval, meanOf, sumOf } from "../../../core/statistics.ts";
import type { Figure, Metric } from "../metric.ts";
import { ratioOfMaxima } from "./maxima.ts";
import { criticalValue, fewestPairs, LEVEL } from "./paired.ts";

export const Comparison = z
  .object({
    /** `equivalent` if the whole interval is within the margin; else `better` or `worse` if it excludes 1. */
    verdict: z.enum(["better", "worse", "equivalent", "undecided"]),
    /** This configuration's figure, divided by the other's. Not a number if both are 0. */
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
  /** Set if the number of seeds did not depend on what they measured. The interval is then narrower. */
  readonly looksOnce?: boolean;
  /** Set if a limit holds by the interval's upper end, which then allows more for slow runs that the seeds have missed. */
  readonly provesLimit?: boolean;
  /** Set to compare geometric means, as {@link isGeometric} asks. */
  readonly isGeometric?: boolean;
  /** Set to compare the greatest values instead of means. */
  readonly isMaximum?: boolean | undefined;
}

/**
 * The median latencies of several runs have a geometric mean, and all other figures a plain mean. If faults cover half of
 * one run, its median is a hundred times the usual median, although the median of all requests hardly moves.
 */
export function isGeometric({ percentile }: Pick<Metric, "percentile">): boolean {
  return percentile === 0.5;
}

/** The mean by which runs are compared in this metric. */
export function meanFor(metric: Pick<Metric, "percentile">, values: readonly number[]): number {
  return isGeometric(metric)
    ? Math.exp(meanOf(values.map(logOf)) ?? Number.NaN)
    : (meanOf(values) ?? Number.NaN);
}

/** A latency below a microsecond counts as a microsecond, so that its logarithm is finite. */
export function logOf(ms: number): number {
  return Math.log(Math.max(ms, 1e-3));
}

/** What two configurations measured with one seed. Neither is negative. */
export type Pair = readonly [own: number, other: number];

/** The runs of one configuration. */
interface Runs {
  readonly figures: { readonly [metric: string]: Interval };
  readonly readings: readonly {
    readonly seed: number;
    readonly samples: { readonly [metric: string]: Figure };
  }[];
}

/** A pair for each seed that both have run. A seed without data for both gives a pair of zeros. */
function pairsOf(metric: string, own: Runs, other: Runs): readonly Pair[] {
  const values = new Map(other.readings.map(({ seed, samples }) => [seed, samples[metric]?.value]));
  return own.readings
    .filter(({ seed }) => values.has(seed))
    .map(({ seed, samples }) => {
      const [a, b] = [samples[metric]?.value, values.get(seed)];
      return a === undefined || b === undefined ? [0, 0] : [a, b];
    });
}

/** How the figures of two configurations of studies are compared. */
export function criteriaFor(metric: Metric): Pick<Criteria, "isGeometric" | "isMaximum"> {
  return { isGeometric: isGeometric(metric), isMaximum: metric.isMaximum };
}

/** Compares two configurations of a study by the figures that the study shows, which come from all their runs. */
export function compareFigures(metric: Metric, own: Runs, other: Runs, given: Criteria): Comparison {
  const criteria = { ...given, ...criteriaFor(metric) };
  const [mine, theirs] = [own, other].map(({ readings }) =>
    readings.flatMap(({ samples }) => samples[metric.name]?.value ?? []),
  ) as [number[], number[]];
  const shown = shownRatio(metric, own.figures[metric.name], other.figures[metric.name]);
  const pairs = pairsOf(metric.name, own, other);
  if (shown === undefined || metric.isMaximum || own.readings.length === other.readings.length)
    return compare(pairs, criteria, shown);
  // A rare event in a seed that only one side has run must weigh as much as it would in a pair.
  const [myMean, theirMean] = [meanFor(metric, mine), meanFor(metric, theirs)];
  const { ratio } = compare(
    own.readings.length > other.readings.length
      ? mine.map((value) => [value, theirMean])
      : theirs.map((value) => [myMean, value]),
    criteria,
  );
  return compare(pairs, criteria, hull(shown, ratio));
}

/** The ratio of two figures. It is unbounded where a percentile is, for lack of requests. */
export function shownRatio(
  { percentile, lagPercentile }: Partial<Record<"percentile" | "lagPercentile", number | undefined>>,
  own?: Interval,
  other?: Interval,
): Interval | undefined {
  const value = (own?.value ?? Number.NaN) / (other?.value ?? Number.NaN);
  if (Number.isNaN(value)) return undefined;
  const isOpen = (figure?: Interval): boolean =>
    (percentile ?? lagPercentile) !== undefined && figure?.high === Infinity;
  return { value, low: isOpen(other) ? 0 : value, high: isOpen(own) ? Infinity : value };
}

/** The first interval, widened until it holds the second. */
function hull({ value, low, high }: Interval, other: Omit<Interval, "value">): Interval {
  return { value, low: Math.min(low, other.low), high: Math.max(high, other.high) };
}

/**
 * Bonferroni's correction counts all pairs of configurations, since the same data choose the one that the others are
 * compared with. A single pair counts twice, which leaves room for skewed data.
 */
export function testsAmong(configurations: number, metrics = 1): number {
  return Math.max(2, (metrics * configurations * (configurations - 1)) / 2);
}

/** With fewer seeds than this, every comparison is undecided, whatever is measured. */
export function fewestSeeds(configurations: number): number {
  return fewestPairs(testsAmong(configurations));
}

/** A forecast of more seeds than this is given as Infinity. */
const MOST_FORECAST = 1e6;

/**
 * `all` has a pair for each seed. A pair of zeros says nothing about the ratio. If the reader sees another ratio than that
 * of the pairs' means, pass it as `shown`. The result is then that ratio, and its interval covers both.
 */
export function compare(all: readonly Pair[], criteria: Criteria, shown?: Interval): Comparison {
  return (criteria.isMaximum ? byMaxima : byMeans)(all, criteria, shown);
}

function byMaxima(all: readonly Pair[], criteria: Criteria, shown?: Interval): Comparison {
  const { tests = testsAmong(criteria.configurations), looksOnce = false } = criteria;
  const pairs = all.filter(([own, other]) => own + other > 0);
  const [n, fewest] = [pairs.length, fewestPairs(tests)];
  if (n === 0) return byMeans(all, criteria, shown);
  const { ratio: ofPairs, pairsNeeded } = ratioOfMaxima(pairs, fewest, looksOnce);
  const ratio = hull(shown ?? ofPairs, ofPairs);
  const confidence = 1 - (n < fewest ? 2 / (1 << n) : LEVEL / tests);
  const verdict = n < fewest ? "undecided" : verdictOf(ratio, criteria);
  const seedsNeeded = Math.ceil((pairsNeeded * all.length) / n);
  return { verdict, ratio, confidence, ...(verdict === "undecided" && { seedsNeeded }) };
}

function byMeans(all: readonly Pair[], criteria: Criteria, shown?: Interval): Comparison {
  const { tests = testsAmong(criteria.configurations), looksOnce = false } = criteria;
  const pairs = all.filter(([own, other]) => own + other > 0);
  const n = pairs.length;
  if (n === 0)
    return { verdict: "undecided", ratio: { value: Number.NaN, low: 0, high: Infinity }, confidence: 1 };
  const intervalAt = (criteria.isGeometric ? ofLogarithms : withWorstPairs)(pairs, criteria);
  const asShown = (paired: Interval): Interval => {
    if (shown === undefined) return paired;
    const { value } = shown;
    const factor = value / paired.value;
    const moved =
      factor > 0 && factor < Infinity ? { low: factor * paired.low, high: factor * paired.high } : paired;
    return hull(hull({ value, low: value, high: value }, paired), moved);
  };
  const intervalAfter = (count: number): Interval =>
    asShown(intervalAt(criticalValue(count, LEVEL / tests, looksOnce) / count));
  // Fewer pairs may all point one way by coincidence, however little they vary.
  const fewest = fewestPairs(tests);
  const singles = pairs.map(([own, other]) => own / other);
  const ofPairs =
    n < fewest
      ? asShown({ value: intervalAt(1).value, low: Math.min(...singles), high: Math.max(...singles) })
      : intervalAfter(n);
  const ratio = hull(ofPairs, shown ?? ofPairs);
  const confidence = 1 - (n < fewest ? 2 / (1 << n) : LEVEL / tests);
  const verdict = n < fewest ? "undecided" : verdictOf(ratio, criteria);
  if (verdict !== "undecided") return { verdict, ratio, confidence };
  let needed = Math.max(fewest, n + 1);
  while (needed < MOST_FORECAST && verdictOf(intervalAfter(needed), criteria) === "undecided")
    needed = Math.ceil(1.2 * needed);
  // The forecast is for data that go on exactly as measured. Twice as many seeds allow for bad luck.
  const withReserve = Math.ceil(((needed > fewest ? 2 : 1) * needed * all.length) / n);
  return { verdict, ratio, confidence, seedsNeeded: needed < MOST_FORECAST ? withReserve : Infinity };
}

function verdictOf({ value, low, high }: Interval, criteria: Criteria): Comparison["verdict"] {
  const bound = 1 + criteria.margin / 100;
  const isClose = (ratio: number): boolean => 1 / bound < ratio && ratio < bound;
  if (isClose(low) && isClose(high)) return "equivalent";
  if ((low <= 1 && high >= 1) || (criteria.ignoresSmallDifferences && isClose(value))) return "undecided";
  return (high < 1 ? "less" : "more") === criteria.better ? "better" : "worse";
}

function ratioOf(pairs: readonly Pair[]): number {
  return sumOf(pairs.map(([own]) => own)) / sumOf(pairs.map(([, other]) => other));
}

/**
 * How often the slowest pair is repeated where a limit holds by the interval. A night looks at that interval about six
 * times, and this is the least number with which it passes a mean just over the limit in under 5% of `error-rates`.
 * A confidence sequence does that too, but takes over half as many seeds again to pass a night that is not slower.
 */
const REPEATS_FOR_LIMIT = 3;

/**
 * A sample of skewed figures that has too few slow runs also has too small a variance, so a plain t-test is surest where
 * it is most wrong. Each end of the interval therefore counts the pair that lies furthest towards that end twice. The
 * result takes the critical value per pair.
 */
function withWorstPairs(pairs: readonly Pair[], { provesLimit }: Criteria): (critical: number) => Interval {
  const value = ratioOf(pairs);
  const excess = ([own, other]: Pair): number => (value === Infinity ? own : own - value * other);
  const towards = (sign: number, repeats: number): ((critical: number) => Interval) => {
    const worst = pairs.reduce((most, pair) => (sign * (excess(pair) - excess(most)) > 0 ? pair : most));
    const intervalAt = fieller([...pairs, ...Array<Pair>(repeats).fill(worst)]);
    return (critical) => intervalAt(critical * (pairs.length + repeats));
  };
  const [lower, upper] = [towards(-1, 1), towards(1, provesLimit ? REPEATS_FOR_LIMIT : 1)];
  return (critical) => ({
    value,
    low: Math.min(value, lower(critical).low),
    high: Math.max(value, upper(critical).high),
  });
}

/** Fieller's interval is for positive values, and no logarithm of a ratio of latencies is below minus this offset. */
const OFFSET = 100;

/** The ratio of the geometric means. With a divisor of 1 in each pair, Fieller's interval is Student's. */
function ofLogarithms(pairs: readonly Pair[], criteria: Criteria): (critical: number) => Interval {
  const intervalAt = withWorstPairs(
    pairs.map(([own, other]) => [OFFSET + logOf(own) - logOf(other), 1]),
    criteria,
  );
  return (critical) => {
    const { value, low, high } = intervalAt(critical);
    return { value: Math.exp(value - OFFSET), low: Math.exp(low - OFFSET), high: Math.exp(high - OFFSET) };
  };
}

/** The ratios r around the measured ratio for which the test accepts the differences own - r * other (Fieller, 1954). */
function fieller(pairs: readonly Pair[]): (critical: number) => Interval {
  const total = (term: (own: number, other: number) => number): number =>
    sumOf(pairs.map((pair) => term(...pair)));
  const [owns, others] = [total((own) => own), total((_, other) => other)];
  const value = owns / others;
  const squares = total((own, other) => (others === 0 ? own * own : other * other));
  if (others === 0)
    return (critical) => ({ value, low: owns * owns > critical * squares ? value : 0, high: value });
  // The distances x from the value to its bounds solve a x² + 2 b x = c.
  const b = total((own, other) => (own - value * other) * other);
  const c = total((own, other) => (own - value * other) * (own - value * other));
  return (critical) => {
    const a = (others * others) / critical - squares;
    if (c <= 1e-20 * owns * owns) return { value, low: a > 0 ? value : 0, high: a > 0 ? value : Infinity };
    const root = Math.sqrt(b * b + a * c);
    return {
      value,
      low: root > b ? Math.max(0, value - c / (root - b)) : 0,
      high: root > -b ? value + c / (root + b) : Infinity,
    };
  };
}
