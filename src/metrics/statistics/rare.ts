/** No statistical test knows of an event that no run has shown. This file says how rare such an event has to be. */
import { LEVEL } from "./paired.ts";

/** So many runs show an event that hits one run in ten, with the confidence of the upper end of an interval. */
export const SEEDS_FOR_RARE_EVENTS = Math.ceil(Math.log(LEVEL / 2) / Math.log(0.9));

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
