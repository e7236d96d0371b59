/** No statistical test knows of an event that no run has shown. So every pass says how rare such an event has to be. */

/** The chance that an event of the stated share is missed. */
const CHANCE = 0.025;

/** If none of so many runs has shown an event, it may still hit up to this share of all runs. */
function missedShare(runs: number): number {
  return 1 - Math.exp(Math.log(CHANCE) / runs);
}

/** "12 seeds can miss an event that hits up to 26% of all runs". */
export function missedInWords(seeds: number): string {
  const percent = 100 * missedShare(seeds);
  const rounded = percent < 1 ? percent.toPrecision(1) : Math.round(percent);
  return `${seeds} ${seeds === 1 ? "seed" : "seeds"} can miss an event that hits up to ${rounded}% of all runs`;
}
