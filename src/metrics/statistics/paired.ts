/** Statistics for settings that were run with the same few seeds: means, differences, and how many more runs are needed. */
import { seededRandom } from "../../../core/runtime/random.ts";
import { type Interval, sumOf } from "../../../core/statistics.ts";

/** The significance level of all figures here. */
export const LEVEL = 0.05;
const RESAMPLES = 1_999;

/**
 * The mean of independent values, with its interval by the studentized bootstrap, which suits skewed distributions such
 * as those of waiting times (Efron & Tibshirani, An Introduction to the Bootstrap, 12.5). The same values give the same
 * interval, which is unbounded if they are too few.
 */
export function interval(values: readonly number[]): Interval {
  const n = values.length;
  const { mean, deviation } = moments(values);
  if (n < 2) return { value: mean, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY };
  if (deviation === 0) return { value: mean, low: mean, high: mean };
  const random = seededRandom(0).fork("bootstrap");
  const errors = Array.from({ length: RESAMPLES }, () => {
    const drawn = moments(values.map(() => values[random.below(n)] as number));
    // Rare events are missing from some resamples, which would then seem to be sure of their mean.
    return (drawn.mean - mean) / Math.max(drawn.deviation, deviation / 3);
  }).sort((a, b) => a - b);
  const error = (share: number): number =>
    (errors[Math.round(share * (RESAMPLES - 1))] as number) * deviation;
  return { value: mean, low: mean - error(1 - LEVEL / 2), high: mean - error(LEVEL / 2) };
}

/** The upper confidence limit (97.5 %) of a rate, per unit of `exposure`, if no event was seen. */
export function rateOfNothing(exposure: number): number {
  return -Math.log(LEVEL / 2) / exposure;
}

/** A permutation test needs at least this many pairs to be significant, among this many `tests`. */
export function fewestPairs(tests: number): number {
  return Math.ceil(Math.log2((2 * tests) / LEVEL));
}

/** Which points no other beats: as small in every coordinate and smaller in one. */
export function paretoFront(points: readonly (readonly number[])[]): readonly boolean[] {
  return points.map(
    (point) =>
      !points.some(
        (other) =>
          other.every((value, i) => value <= (point[i] as number)) &&
          other.some((value, i) => value < (point[i] as number)),
      ),
  );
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
