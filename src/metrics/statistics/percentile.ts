/**
 * The confidence interval of a percentile of all requests in several runs. A latency is in the interval if the share of
 * slower requests does not differ significantly from the percentile's share (Francisco & Fuller, 1991). The test is
 * Wilson's, with the variance raised as far as the slow requests cluster in a few runs (Korn & Graubard, 1998). As in
 * `ratio.ts`, the slowest run counts twice for the upper end.
 */
import { sumOf } from "../../../core/statistics.ts";
import { criticalValue, LEVEL, normalTail } from "./paired.ts";

/** So many requests of one run took this long. */
export interface Bucket {
  readonly ms: number;
  readonly count: number;
  readonly run: number;
}

const Z_SQUARED = normalTail(LEVEL / 2) * normalTail(LEVEL / 2);

/** With fewer requests, even the slowest request is no upper bound of the percentile. A p99 takes 381. */
export function fewestRequests(percentile: number): number {
  return Math.ceil((Z_SQUARED * percentile) / (1 - percentile));
}

/** `buckets` are sorted with the slowest first, and `counts` has the number of requests of each run. */
export function boundsOfPercentile(
  percentile: number,
  buckets: readonly Bucket[],
  counts: readonly number[],
): { readonly low: number; readonly high: number } {
  const [runs, total] = [counts.filter((count) => count > 0).length, sumOf(counts)];
  const critical = criticalValue(runs, LEVEL, true);
  const allowance = runs < 2 ? Infinity : (runs * critical) / (runs - critical);
  const squaredCounts = sumOf(counts.map((count) => count * count));
  const binomial = total * percentile * (1 - percentile);
  const slowerIn = counts.map(() => 0);
  let [slower, squares, products] = [0, 0, 0];
  /** Negative if significantly too few requests are slower than the current bucket, and positive if too many are. */
  const side = (countsWorstTwice: boolean): number => {
    const share = slower / total;
    const worst = countsWorstTwice
      ? slowerIn.reduce((most, count, run) => Math.max(most, count - share * (counts[run] as number)), 0)
      : 0;
    const excess = slower + worst - (1 - percentile) * total;
    const spread = squares - 2 * share * products + share * share * squaredCounts + worst * worst;
    const clustered =
      slower === 0 || slower === total
        ? 0
        : allowance * spread * Math.max(1, binomial / (slower * (1 - share)));
    return excess * excess > Math.max(Z_SQUARED * binomial, clustered) ? excess : 0;
  };
  let [low, high, isAbove] = [0, Infinity, true];
  for (const [i, { ms, count, run }] of buckets.entries()) {
    if (isAbove && ms !== buckets[i - 1]?.ms) {
      isAbove = side(true) < 0;
      if (isAbove) high = ms;
    }
    squares += count * (2 * (slowerIn[run] as number) + count);
    products += count * (counts[run] as number);
    (slowerIn[run] as number) += count;
    slower += count;
    if (ms !== buckets[i + 1]?.ms) low = side(false) > 0 ? Math.max(low, ms) : 0;
  }
  return { low, high };
}
