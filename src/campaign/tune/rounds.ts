/** Runs the race of src/decide on the runs that a study has. */

import { race } from "../../decide/race.ts";
import { withEffects } from "./effect.ts";
import { questionCount, type Side, withLimitsAsked } from "./questions.ts";
import type { Measured } from "./rated.ts";
import type { Study } from "./study.ts";
import { verdictsOn } from "./verdicts.ts";

/** For each candidate, its number of seeds at the end of a round, and at the end of the round before. */
export interface Round {
  readonly seeds: readonly number[];
  readonly earlier: readonly number[];
}

/**
 * The first round from `start` on that lacks runs, or else the last round. `runsUpTo` gives the candidates with so many
 * seeds each, or nothing if a run is missing. Only results decide, so a resumed study makes the same rounds again.
 */
export async function roundFrom(
  start: Round,
  study: Study,
  runsUpTo: (seeds: readonly number[]) => readonly Measured[] | undefined,
): Promise<Round> {
  let [round, runs] = [start, study.addsSeeds ? runsUpTo(start.seeds) : undefined];
  await race<Side>({
    among: questionCount(study),
    questions() {
      if (runs === undefined) return [];
      const { measured, vacuous } = withEffects(study, runs);
      return study.networks.flatMap((network) => {
        const all = measured
          .filter((each) => each.network === network)
          .map((each) => withLimitsAsked(study, each));
        const verdicts = verdictsOn(study, all, vacuous !== undefined);
        return verdicts.flatMap(({ pending }) => pending.map(({ question }) => question));
      });
    },
    async run(wanted) {
      const seeds = (runs ?? []).map(({ network, setting, readings }) => {
        const own = [...wanted].filter(([side]) => side.network === network && side.setting === setting);
        return Math.max(readings.length, ...own.map(([, count]) => count));
      });
      [round, runs] = [{ seeds, earlier: round.seeds }, runsUpTo(seeds)];
      return runs !== undefined;
    },
  });
  return round;
}
