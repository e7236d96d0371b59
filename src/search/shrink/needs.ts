/** Whether a script needs a fault or a setting: it runs on fresh seeds with that thing, and without it. */

import type { Plan } from "../../../core/plan.ts";
import type { Cause, Comparison, Tally } from "../../../core/result/cause.ts";
import { sameFailure } from "../../../core/result/failure.ts";
import type { Experiment } from "./cause.ts";
import { isPassed } from "./contrast.ts";
import { endingFault } from "./ending.ts";
import { counting, injectedIn, isSignificant, NO_RUNS, withoutFault } from "./needed-faults.ts";
import { changedSettings } from "./settings.ts";
import type { Found } from "./shrinking.ts";

/** How many runs without a thing must pass. A setting gets more, since it often only makes a failure likelier. */
const PASSES = { cheap: { fault: 10, setting: 30 }, costly: { fault: 4, setting: 10 } };
/** The script as it is runs until it has failed so often, or has had so many runs. */
const REPEATS = { cheap: { enough: 6, most: 30 }, costly: { enough: 3, most: 8 } };
/** Beyond the seeds that shrinking has chosen from. */
const FRESH = 1_000;

/** For a script by roles. One at fixed times would miss its moments with another seed or setting. */
export async function testNeeds(
  { plan, run, failure }: Found,
  experiment: Experiment,
  { defaults, costly }: { readonly defaults: Plan; readonly costly: boolean },
): Promise<Pick<Cause, "faults" | "settings">> {
  const cost = costly ? "costly" : "cheap";
  const tally = async (varied: Plan, most: number, enough: number, lacked?: string): Promise<Tally> => {
    let [sum, excluded] = [NO_RUNS, 0];
    for (let i = 0; i < most + Math.min(excluded, 2 * most) && sum.failed < enough; i++) {
      const tried = await experiment({ ...varied, seed: (plan.seed + FRESH + i) % Number.MAX_SAFE_INTEGER });
      if (tried === undefined) break;
      const same = sameFailure([failure], tried.result);
      const fails = same !== undefined;
      // The end of a run may bring the very fault that its script lacks.
      if (same && lacked && endingFault({ plan: varied, run: tried, failure: same }) === lacked) excluded++;
      // Another violation may have come before this one, or its checker may have had nothing to check.
      else if (fails || tried.result.validity === "valid" || isPassed(tried, failure))
        sum = counting(sum, fails);
    }
    return sum;
  };
  let having: Tally | undefined;
  const compare = async (lacking: Plan, passes: number, fault?: string): Promise<Comparison> => {
    having ??= await tally(plan, REPEATS[cost].most, REPEATS[cost].enough);
    // A rare failure takes more passes to rule out.
    const wanted = Math.max(passes, having.runs + (having.runs - having.failed));
    const without = await tally(lacking, wanted, 1, fault);
    return { with: having, without, isNeeded: without.runs >= wanted && isSignificant(having, without) };
  };
  const faults = [];
  for (const fault of injectedIn(plan, run.result))
    faults.push({ fault, ...(await compare(withoutFault(plan, fault), PASSES[cost].fault, fault)) });
  const settings = [];
  for (const { text, reset } of changedSettings(plan, defaults))
    settings.push({ setting: text, ...(await compare(reset(plan), PASSES[cost].setting)) });
  return { faults, ...(settings.length > 0 && { settings }) };
}
