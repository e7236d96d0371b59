/** Whether a script needs a fault or a setting: it runs on fresh seeds with that thing, and without it. */

import type { Plan } from "../../../core/plan.ts";
import type { Cause, Comparison } from "../../../core/result/cause.ts";
import { sameFailure } from "../../../core/result/failure.ts";
import { injectedIn } from "../../../core/script/recorded.ts";
import type { Experiment } from "./cause.ts";
import { compare, type Outcome, remembering, type Source, tally } from "./comparison.ts";
import { isPassed } from "./contrast.ts";
import { endingFault } from "./ending.ts";
import { lacking } from "./kills.ts";
import { changedSettings } from "./settings.ts";
import type { Found } from "./shrinking.ts";

/** How many runs without a thing must pass. A setting gets more, since it often only makes a failure likelier. */
const PASSES = { cheap: { fault: 10, setting: 30 }, costly: { fault: 4, setting: 10 } };
/** The script as it is runs until it has failed so often, or has had so many runs. */
const REPEATS = { cheap: { failures: 6, runs: 30 }, costly: { failures: 3, runs: 8 } };
/** Beyond the seeds that shrinking has chosen from. */
const FRESH = 1_000;

/** For a script by roles. One at fixed times would miss its moments with another seed or setting. */
export async function testNeeds(
  { plan, run, failure }: Found,
  experiment: Experiment,
  { defaults, costly }: { readonly defaults: Plan; readonly costly: boolean },
): Promise<Pick<Cause, "faults" | "settings">> {
  const cost = costly ? "costly" : "cheap";
  const draw = remembering(async (varied: Plan, i: number, lacked?: string): Promise<Outcome | undefined> => {
    const tried = await experiment({ ...varied, seed: (plan.seed + FRESH + i) % Number.MAX_SAFE_INTEGER });
    if (tried === undefined) return undefined;
    const same = sameFailure([failure], tried.result);
    // Another violation may have come before this one, or its checker may have had nothing to check.
    if (!same) return tried.result.validity === "valid" || isPassed(tried, failure) ? false : "unclear";
    // The end of a run may bring the very fault that its script lacks.
    return lacked && endingFault({ plan: varied, run: tried, failure: same }) === lacked ? "excluded" : true;
  });
  const test = async (to: Plan, passes: number, fault?: string): Promise<Comparison> => {
    const seeds: Source = (varied, i) => draw(varied, i, varied === to ? fault : undefined);
    const { runs, failed } = await tally(plan, seeds, REPEATS[cost]);
    // A rare failure takes more passes to rule out.
    const without = { runs: Math.max(passes, runs + (runs - failed)), failures: 1 };
    const found = await compare({ from: plan, to }, seeds, { with: REPEATS[cost], without });
    return { ...found, isNeeded: found.isNeeded && found.without.runs >= without.runs };
  };
  const faults = [];
  for (const fault of injectedIn(plan, run.result))
    faults.push({ fault, ...(await test(lacking(plan, fault), PASSES[cost].fault, fault)) });
  const settings = [];
  for (const { text, reset } of changedSettings(plan, defaults))
    settings.push({ setting: text, ...(await test(reset(plan), PASSES[cost].setting)) });
  return { faults, ...(settings.length > 0 && { settings }) };
}
