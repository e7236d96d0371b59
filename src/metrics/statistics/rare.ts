/** No statistical test knows of an event that no run has shown. This file says how rare such an event has to be. */
import type { Metric } from "../metric.ts";
import { LEVEL } from "./paired.ts";
import { meanFor } from "./ratio.ts";

/** So many runs show an event that hits one run in ten, with the confidence of the upper end of an interval. */
export const SEEDS_FOR_RARE_EVENTS = Math.ceil(Math.log(LEVEL / 2) / Math.log(0.9));

/** Of ten runs, one is six times slower. */
const SLOW_TENTH = [6, 1, 1, 1, 1, 1, 1, 1, 1, 1];

/**
 * By which factor the mean may exceed what so many runs show, because they have missed a slow tenth of all runs. A limit
 * holds only with that much room, so a few runs can keep a distant limit, and a close limit takes more runs.
 */
export function roomForRareRuns(metric: Pick<Metric, "percentile">, runs: number): number {
  return runs < SEEDS_FOR_RARE_EVENTS ? meanFor(metric, SLOW_TENTH) : 1;
}

/** If none of so many runs has shown an event, it may still hit up to this share of all runs. */
export function missedShare(runs: number): number {
  return 1 - Math.exp(Math.log(LEVEL / 2) / runs);
}

/** "12 seeds can miss an event that hits up to 26% of all runs". */
export function missedInWords(seeds: number): string {
  const percent = Number((100 * missedShare(seeds)).toPrecision(seeds < SEEDS_FOR_RARE_EVENTS ? 2 : 1));
  return `${seeds} ${seeds === 1 ? "seed" : "seeds"} can miss an event that hits up to ${percent}% of all runs`;
}

/** Words that follow a confidence interval. From so few seeds, no interval keeps its level if a tenth of the runs are slow. */
export function provisoFor(seeds: number): string {
  return seeds < SEEDS_FOR_RARE_EVENTS ? ", if no rare event was missed" : "";
}
