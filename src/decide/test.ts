/**
 * The one statistical test. Every question has the form "Is the mean of `b` at most the mean of `a`?", with one pair of
 * numbers for each seed. Outages and latencies are skewed, so the test counts its most adverse seed twice, and a few seeds
 * prove a limit only with room to spare.
 */
import { sumOf } from "../../core/statistics.ts";
import { studentQuantile } from "./student.ts";

export interface Pair {
  readonly a: number;
  readonly b: number;
}

export type Decision = "held" | "broken" | "open";

/** The chance of a wrong answer at one look. */
const LEVEL = 0.01;
/** With fewer seeds, every question is open. */
export const FEWEST_SEEDS = 4;
/** So many seeds show an event that hits one run in ten. */
export const SEEDS_FOR_RARE_EVENTS = 40;

/** By which factor the truth may exceed what so many seeds show: they may have missed a tenth of runs that is six times slower. */
export function roomFor(seeds: number): number {
  return seeds < SEEDS_FOR_RARE_EVENTS ? 1.5 : 1;
}

/**
 * A command that asks several `questions` breaks any of them by chance as seldom as it would break a single one. In the same
 * way, a question that gets several `looks` holds by chance as seldom as with a single look.
 */
export function decide(pairs: readonly Pair[], questions = 1, looks = 1): Decision {
  if (pairs.length < FEWEST_SEEDS) return "open";
  const room = roomFor(pairs.length);
  const shortfall = pairs.map(({ a, b }) => room * b - a);
  if (upperBound(shortfall, looks) <= 0) return "held";
  const excess = pairs.map(({ a, b }) => b - a);
  return lowerBound(excess, questions) > 0 ? "broken" : "open";
}

/** The upper end of a one-sided t-interval of the mean, with the greatest value counted twice. */
export function upperBound(values: readonly number[], questions = 1): number {
  if (values.length < FEWEST_SEEDS) return Infinity;
  const all = [...values, values.reduce((most, each) => Math.max(most, each))];
  const mean = sumOf(all) / all.length;
  const variance = sumOf(all.map((each) => (each - mean) * (each - mean))) / (all.length - 1);
  return mean + studentQuantile(all.length - 1, LEVEL / questions) * Math.sqrt(variance / all.length);
}

export function lowerBound(values: readonly number[], questions = 1): number {
  const negated = values.map((each) => -each);
  return 0 - upperBound(negated, questions);
}
