/**
 * A permutation test for two groups of runs with different seeds. Studies pair their runs by seed, which nights cannot.
 * It permutes ranks, so that one run with a very long outage proves nothing (Mann and Whitney, 1947).
 */

/** Up to this many values in the smaller group, the p-value is exact. Beyond that, its recurrence loses precision. */
const MOST_EXACT = 30;

export interface Ranking {
  /** The sizes of the two groups. */
  readonly sizes: readonly [number, number];
  /** How many pairs of values contradict that the second group is greater. Equal values count as contradicting. */
  readonly against: number;
}

export function ranking(lesser: readonly number[], greater: readonly number[]): Ranking {
  const sorted = Float64Array.from(lesser).sort();
  let [against, below] = [0, 0];
  for (const value of Float64Array.from(greater).sort()) {
    while ((sorted[below] ?? Infinity) < value) below++;
    against += sorted.length - below;
  }
  return { sizes: [lesser.length, greater.length], against };
}

/** By how many standard deviations the second group ranks higher than chance would have it. */
export function scoreOf({ sizes: [m, n], against }: Ranking): number {
  return ((m * n) / 2 - against) / Math.sqrt((m * n * (m + n + 1)) / 12);
}

/** The probability that at most so many pairs contradict, if both groups come from one distribution. */
export function pValueOf(ranked: Ranking): number {
  const { sizes, against } = ranked;
  const [few, many] = [Math.min(...sizes), Math.max(...sizes)];
  const score = scoreOf(ranked);
  if (score <= 0) return 1;
  // This bounds the tail of the normal distribution from above, and the tail of the ranks is lighter still.
  if (few > MOST_EXACT) return Math.min(1, Math.exp((-score * score) / 2) / (score * Math.sqrt(2 * Math.PI)));
  // The numbers of orders with 0, 1, 2… contradicting pairs are the coefficients of a Gaussian binomial.
  const shares = new Float64Array(against + 1).fill(1, 0, 1);
  for (let i = 1; i <= few; i++) {
    for (let u = against; u >= many + i; u--)
      shares[u] = (shares[u] as number) - (shares[u - many - i] as number);
    for (let u = i; u <= against; u++) shares[u] = (shares[u] as number) + (shares[u - i] as number);
    for (let u = 0; u <= against; u++) shares[u] = ((shares[u] as number) * i) / (many + i);
  }
  return shares.reduce((sum, share) => sum + share, 0);
}
