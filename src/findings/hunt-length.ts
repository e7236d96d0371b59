/**
 * How long the hunt is that tests a fix, counted in runs, which are its cases and its random trials together.
 *
 * The hunt is never shorter than the search that found the bug. That search often ended after a few runs, and what a
 * partial fix leaves is much harder to find, so the hunt also has a floor. Only the user's own limits end it sooner.
 */
import type { FoundBy } from "./found-by.ts";

/** A hunt has the `usual` number of runs. For a costly system it ends after `cpuSeconds`, but not before the `least` runs. */
export const FLOOR = { least: 100, usual: 1_000, cpuSeconds: 130 };
/** The CPU-seconds in which each further thread loads the project and compiles its hot code. */
const WARM_UP_SECONDS = 5;

/** What a hunt has spent so far. */
export interface Effort {
  readonly runs: number;
  readonly cpuSeconds: number;
}

/** The runs of a whole hunt, unless the system is costly. */
export function usualRunsFor({ cases, trials }: Pick<FoundBy, "cases" | "trials">): number {
  return Math.max(FLOOR.usual, cases + trials);
}

/** The share of a whole hunt that an effort on so many threads amounts to. The hunt is whole at 1. */
export function shareOfHunt(
  { runs, cpuSeconds }: Effort,
  { cases, trials }: Pick<FoundBy, "cases" | "trials">,
  jobs = 1,
): number {
  const affordable = FLOOR.cpuSeconds + WARM_UP_SECONDS * (jobs - 1);
  const ofFloor = Math.max(runs / FLOOR.usual, cpuSeconds / affordable);
  return Math.min(runs / Math.max(FLOOR.least, cases + trials), ofFloor);
}
