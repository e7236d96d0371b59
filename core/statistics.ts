/** What a few measurements tell: middles, shares and differences, each with the bounds that so few can guarantee. */
import type { Random } from "./runtime/random.ts";

/** A median with the bounds between which the true one lies in 95 of 100 such measurements, as far as so few can tell. */
export interface Estimate {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

/** Something measured, with the bounds between which it lies in 95 of 100 such measurements. */
export interface Interval {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

/** The lower of the two middle values of an even number; NaN of none. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[(sorted.length - 1) >> 1] ?? Number.NaN;
}

/**
 * Median and its interval by order statistics, which assumes nothing of the distribution: between the k-th smallest
 * and the k-th largest value lies the true median unless fewer than k values fell on one side of it, which a coin
 * decides for each (David & Nagaraja, Order Statistics, 3rd ed., section 7.1). With fewer than 6 values even the extremes give less than 95 %.
 */
export function estimate(values: readonly number[]): Estimate {
  const sorted = [...values].sort((a, b) => a - b);
  const n = sorted.length;
  // How likely at most k of n fair coins show heads; twice that has to stay within 5 %. In logarithms, for many coins.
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
 * How likely it is what happened `times` of `tries` times: the score interval of Wilson (JASA 22, 1927), which stays
 * within 0 and 1 and holds for few tries too. Without a try it may be anything.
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
 * How much likelier something is in `b` than in `a`: the difference of two shares, with bounds made of those of both
 * (Newcombe, Statistics in Medicine 17, 1998, method 10).
 */
export function likelier(
  a: { readonly times: number; readonly tries: number },
  b: { readonly times: number; readonly tries: number },
): Interval {
  const [before, after] = [likelihood(a.times, a.tries), likelihood(b.times, b.tries)];
  const value = after.value - before.value;
  return {
    value,
    low: value - Math.hypot(after.value - after.low, before.high - before.value),
    high: value + Math.hypot(after.high - after.value, before.value - before.low),
  };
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
  let sum = 0;
  for (let inA = Math.max(0, times - b.tries); inA <= a.times; inA++)
    sum += Math.exp(logChoose(a.tries, inA) + logChoose(b.tries, times - inA) - all);
  return sum;
}

const RESAMPLES = 1_000;

/**
 * Any statistic of samples, each a list of independent blocks, with its interval by the percentile bootstrap (Efron &
 * Tibshirani, An Introduction to the Bootstrap, 1993, section 13.3): each sample is drawn anew from its own blocks,
 * with repetition. What belongs together, such as all that one seed gave or a stretch of one run, is one block.
 * Draws that give no number do not count; NaN without any.
 */
export function resampled<T>(
  samples: readonly (readonly T[])[],
  statistic: (samples: readonly (readonly T[])[]) => number,
  random: Random,
): Interval {
  const values: number[] = [];
  for (let i = 0; i < RESAMPLES; i++) {
    const value = statistic(samples.map((blocks) => blocks.map(() => random.pick(blocks))));
    if (!Number.isNaN(value)) values.push(value);
  }
  values.sort((a, b) => a - b);
  const at = (share: number): number => values[Math.round(share * (values.length - 1))] ?? Number.NaN;
  return { value: statistic(samples), low: at(0.025), high: at(0.975) };
}

/** Whether a difference is more than chance explains. */
export function isCertain({ low, high }: Pick<Interval, "low" | "high">): boolean {
  return low > 0 || high < 0;
}
