/** Statistics for settings that were run with the same few seeds: means, differences, and how many more runs are needed. */
import { seededRandom } from "../../../core/runtime/random.ts";
import { type Interval, sumOf } from "../../../core/statistics.ts";

/** The significance level of all figures here. */
export const LEVEL = 0.05;
const RESAMPLES = 1_999;

/**
 * The mean of independent values, with its interval by the studentized bootstrap, which suits skewed distributions such
 * as those of waiting times (Efron & Tibshirani, An Introduction to the Bootstrap, 12.5). A few values have too few
 * resamples and show too little of their skew, so the interval also holds Student's, and is wider by 2 / n. Values that
 * spread widely for their mean have a long tail, so the upper end then reaches up to twice as far, unless they
 * `areLogarithms`. The same values give the same interval. It is unbounded if a few values are all equal, and has no width
 * if many are.
 */
export function interval(values: readonly number[], areLogarithms = false): Interval {
  const n = values.length;
  const { mean, deviation } = moments(values);
  const [first = mean] = values;
  if (values.every((value) => value === first))
    return n < fewestPairs(1)
      ? { value: first, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY }
      : { value: first, low: first, high: first };
  const random = seededRandom(0).fork("bootstrap");
  const errors = Array.from({ length: RESAMPLES }, () => {
    const drawn = moments(values.map(() => values[random.below(n)] as number));
    // Rare events are missing from some resamples, which would then seem to be sure of their mean.
    return (drawn.mean - mean) / Math.max(drawn.deviation, deviation / 3);
  }).sort((a, b) => a - b);
  const error = (share: number): number => errors[Math.round(share * (RESAMPLES - 1))] as number;
  const critical = criticalValue(n, LEVEL, true);
  const student = Math.sqrt(((n - 1) * critical) / (n - critical) / n);
  const reach = (bootstrap: number): number => (1 + 2 / n) * deviation * Math.max(bootstrap, student);
  const above = reach(-error(LEVEL / 2));
  const tail = areLogarithms ? 0 : Math.min(1, above / Math.abs(2 * mean));
  return { value: mean, low: mean - reach(error(1 - LEVEL / 2)), high: mean + (1 + tail) * above };
}

/** Whether a page may show it as a confidence interval. Equal values do not show how much another run may differ. */
export function hasWidth({ low, high }: Omit<Interval, "value">): boolean {
  return Number.isFinite(high - low) && low < high;
}

/** The upper confidence limit (97.5 %) of a rate, per unit of `exposure`, if no event was seen. */
export function rateOfNothing(exposure: number): number {
  return -Math.log(LEVEL / 2) / exposure;
}

/** A permutation test needs at least this many pairs to be significant, among this many `tests`. */
export function fewestPairs(tests: number): number {
  return Math.ceil(Math.log2((2 * tests) / LEVEL));
}

/**
 * Which points no other beats: as small in every coordinate and smaller in one. If the points are only upper bounds,
 * `atBest` has their lower bounds.
 */
export function paretoFront(points: readonly (readonly number[])[], atBest = points): readonly boolean[] {
  return points.map(
    (point, own) =>
      !atBest.some(
        (other, rival) =>
          rival !== own &&
          other.every((value, i) => value <= (point[i] as number)) &&
          other.some((value, i) => value < (point[i] as number)),
      ),
  );
}

/**
 * A t-test rejects a mean of 0 for `n` differences d if (Σd)² / Σd² exceeds this value. For repeated looks, it is where
 * the test's martingale reaches 1 / level (Wang & Ramdas, Anytime-valid t-tests and confidence sequences for Gaussian
 * means with unknown variance, with c = 1). For one look, it approximates Student's quantile (Wallace, Bounds on normal
 * approximations to Student's and the chi-square distributions, 1959).
 */
export function criticalValue(n: number, level: number, looksOnce: boolean): number {
  // Wallace's formula is far off for two values, where Student's distribution is Cauchy's.
  if (looksOnce && n === 2) return 2 - (Math.PI * level * Math.PI * level) / 2;
  const z = normalTail(level / 2);
  return looksOnce
    ? n * (1 - Math.exp((-z * z) / (n - 1.5)))
    : (n + 1) * (1 - Math.exp((2 * Math.log(level) - Math.log(n + 1)) / n));
}

/** The value that a normal variable exceeds with `probability`, to 0.003 (Abramowitz & Stegun, 26.2.22). */
export function normalTail(probability: number): number {
  const t = Math.sqrt(-2 * Math.log(probability));
  return t - (2.30753 + 0.27061 * t) / (1 + 0.99229 * t + 0.04481 * t * t);
}

export function moments(values: readonly number[]): { readonly mean: number; readonly deviation: number } {
  const mean = sumOf(values) / values.length;
  const squares = values.reduce((total, value) => total + (value - mean) * (value - mean), 0);
  return { mean, deviation: Math.sqrt(squares / Math.max(1, values.length - 1)) };
}
