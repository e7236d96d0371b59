/** Statistics for small samples: medians and proportions, each with a confidence interval. */

import { z } from "zod";
import { numberOr } from "./result/schemas.ts";
import { atRank } from "./statistics/rank.ts";
import { sumOf } from "./statistics/sum.ts";

export { sumOf };

/** A median with its 95 % confidence interval, as far as the sample is large enough for one. */
export interface Estimate {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

/** A measured value with its 95 % confidence interval. */
export const Interval = z
  .object({ value: numberOr(Number.NaN), low: numberOr(-Infinity), high: numberOr(Infinity) })
  .readonly();
export type Interval = z.infer<typeof Interval>;

/** For an even number of values, returns the mean of the two in the middle; for none, NaN. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const [lower = Number.NaN, upper = lower] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return (lower + upper) / 2;
}

/** The lower of the two values in the middle. A heuristic takes this median, since one outlier of two cannot raise it. */
export function lowerMedian(values: readonly number[]): number {
  return quantile(values, 0.5);
}

/** By nearest rank; for no values, NaN. */
export function quantile(values: readonly number[], share: number): number {
  return (
    atRank(
      values.toSorted((a, b) => a - b),
      share,
    ) ?? Number.NaN
  );
}

/** Undefined for no values. */
export function meanOf(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : sumOf(values) / values.length;
}

/**
 * The median and its confidence interval by order statistics, which assumes nothing about the distribution. The true
 * median lies between the k-th smallest and the k-th largest value, unless fewer than k values fell on one side of it;
 * each value does so with probability 1/2 (David & Nagaraja, Order Statistics, 3rd ed., section 7.1). With fewer than 6
 * values even the extremes give less than 95 %.
 */
export function estimate(values: readonly number[]): Estimate {
  const sorted = [...values].sort((a, b) => a - b);
  const n = sorted.length;
  // Twice the probability of at most k heads in n fair coin tosses must stay within 5 %. Logarithms avoid underflow for
  // large n.
  let k = 0;
  for (let exactly = -n * Math.LN2, atMost = Math.exp(exactly); 2 * atMost <= 0.05; k++) {
    exactly += Math.log((n - k) / (k + 1));
    atMost += Math.exp(exactly);
  }
  const rank = Math.max(0, k - 1);
  return {
    median: median(values),
    low: sorted[rank] ?? Number.NaN,
    high: sorted[n - 1 - rank] ?? Number.NaN,
  };
}

/**
 * The probability of an outcome that was seen in `times` of `tries` trials, with Wilson's score interval (JASA 22,
 * 1927), which stays within 0 and 1 and is valid for few trials. Without any trial, the interval is all of that range.
 */
export function likelihood(times: number, tries: number): Interval {
  if (tries === 0) return { value: 0, low: 0, high: 1 };
  const z = 1.96;
  const value = times / tries;
  const scale = 1 + (z * z) / tries;
  const middle = (value + (z * z) / (2 * tries)) / scale;
  const half = (z * Math.sqrt((value * (1 - value)) / tries + (z / (2 * tries)) * (z / (2 * tries)))) / scale;
  return { value, low: Math.max(0, middle - half), high: Math.min(1, middle + half) };
}

/**
 * The p-value of Fisher's exact test, one-sided: the probability that an outcome is at least this rare in `a`, compared
 * with `b`, by coincidence.
 */
export function pValue(
  a: { readonly times: number; readonly tries: number },
  b: { readonly times: number; readonly tries: number },
): number {
  const logChoose = (n: number, k: number): number =>
    k === 0 ? 0 : Array.from({ length: k }, (_, i) => Math.log((n - i) / (k - i))).reduce((x, y) => x + y);
  const times = a.times + b.times;
  const all = logChoose(a.tries + b.tries, times);
  let total = 0;
  for (let inA = Math.max(0, times - b.tries); inA <= a.times; inA++)
    total += Math.exp(logChoose(a.tries, inA) + logChoose(b.tries, times - inA) - all);
  return total;
}
