/** Finds out whether the runs of a configuration fall into two groups, so that their mean describes none of the runs. */
import { z } from "zod";
import { sumOf } from "../../../core/statistics.ts";

const Group = z
  .object({
    runs: z.number(),
    mean: z.number(),
    least: z.number(),
    most: z.number(),
    /** The seed of the group's middle run. */
    seed: z.number(),
  })
  .readonly();
type Group = z.infer<typeof Group>;

/** The group with the lower values comes first. */
export const Groups = z.tuple([Group, Group]).readonly();
export type Groups = z.infer<typeof Groups>;

interface SeededValue {
  readonly seed: number;
  readonly value: number;
}

const FEWEST = { inAll: 6, inGroup: 2 };
/** The gap must be so many times the sum of the groups' standard deviations, and the means must differ by this factor. */
const APART = { deviations: 2, factor: 1.5 };

/**
 * Splits the runs where the variance between the groups is greatest (Otsu, 1979), and returns the groups if a wide gap
 * separates them. A gap below `leastGap` does not count.
 */
export function twoGroups(runs: readonly SeededValue[], leastGap = 0): Groups | undefined {
  const sorted = runs.toSorted((a, b) => a.value - b.value);
  const values = sorted.map(({ value }) => value);
  const [n, { mean }] = [values.length, moments(values)];
  let [split, greatest, below] = [0, 0, 0];
  for (let count = 1; count < n; count++) {
    below += mean - (values[count - 1] as number);
    const between = (below * below) / (count * (n - count));
    if (between > greatest) [split, greatest] = [count, between];
  }
  if (n < FEWEST.inAll || Math.min(split, n - split) < FEWEST.inGroup) return undefined;
  const [low, high] = [groupOf(sorted.slice(0, split)), groupOf(sorted.slice(split))];
  const spread = moments(values.slice(0, split)).deviation + moments(values.slice(split)).deviation;
  const isApart =
    high.least - low.most > Math.max(leastGap, APART.deviations * spread) &&
    high.mean > APART.factor * low.mean;
  return isApart ? [low, high] : undefined;
}

function groupOf(sorted: readonly SeededValue[]): Group {
  const at = (index: number): SeededValue => sorted.at(index) as SeededValue;
  const { mean } = moments(sorted.map(({ value }) => value));
  return {
    runs: sorted.length,
    mean,
    least: at(0).value,
    most: at(-1).value,
    seed: at(sorted.length >> 1).seed,
  };
}

function moments(values: readonly number[]): { readonly mean: number; readonly deviation: number } {
  const mean = sumOf(values) / values.length;
  const squares = sumOf(values.map((value) => (value - mean) * (value - mean)));
  return { mean, deviation: Math.sqrt(squares / Math.max(1, values.length - 1)) };
}
