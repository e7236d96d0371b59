/** The script of a finding: the search for one where shrinking has left none, and its text. */
import { type Plan, type PlanInput, withSetting } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import type { CpuBudget } from "../run/cpu-budget.ts";
import { whyOverridden } from "../run/idle-fields.ts";
import { resolve, resolveAll } from "../run/resolve.ts";
import { shrinkHintsOf } from "../run/shrinking/hints.ts";
import { SHOWN_CALLS } from "../run/shrunk-run.ts";
import { runInMemory } from "../run/stored-run.ts";
import { shrink } from "../search/shrink/shrink.ts";
import { variablesOf } from "../store/masks.ts";
import type { Pattern } from "./pattern.ts";
import { shortest, yamlOf } from "./plan-text.ts";
import { showing } from "./recheck.ts";
import { seenIn, sightingsOf } from "./sightings.ts";

/** A small script that shows the finding of a trial, as short as the budget allows. It stores nothing, and so is quick. */
export async function smallScriptFor(
  trial: PlanInput,
  patterns: readonly Pattern[],
  project: Project,
  budget: CpuBudget,
): Promise<Plan | undefined> {
  const { guesses = [], ...hints } = shrinkHintsOf(resolveAll(trial, project));
  const failing = async (plan: Plan): Promise<Run> => {
    const run = await budget.spend((signal) => runInMemory(plan, project, undefined, { signal }));
    // To the shrinker, a plan that is refused is one that does not fail.
    if (!showing(patterns, sightingsOf(seenIn(run), plan)))
      throw new UsageError("it does not show the finding");
    return run;
  };
  for (const guess of guesses)
    try {
      return (await shrink(guess, { ...hints, run: failing, spent: () => 0 })).plan;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    }
  return undefined;
}

/** The lines of a plan file, which end with the script. There are none for a service, a long script or a secret. */
export function scriptFile(plan: PlanInput, given: PlanInput, project: Project): string[] | undefined {
  const { length = Infinity } = plan.scriptSteps ?? plan.script ?? {};
  if ((plan.services ?? plan.exploredCase) !== undefined || length > SHOWN_CALLS) return undefined;
  const short = shortest(withoutIdle(resolve(plan, project), given), project);
  return Object.keys(variablesOf(short)).length > 0
    ? undefined
    : yamlOf({ ...short })
        .trimEnd()
        .split("\n");
}

/**
 * A complete plan without the fields that have no effect beside its script. Searches also switch a store's last stage off to save
 * time. That stage follows the failure, so a file needs no such line.
 */
export function withoutIdle(whole: PlanInput, given: PlanInput): PlanInput {
  const isIdle = (field: string): boolean =>
    field !== "maxFaultDuration" && whyOverridden(field, whole) !== undefined;
  const plan: PlanInput = Object.fromEntries(Object.entries(whole).filter(([field]) => !isIdle(field)));
  if (plan.script !== undefined) plan.swarm = false;
  const isOfStore = plan.scriptSteps !== undefined && plan.services === undefined;
  if (!isOfStore || plan.availability?.minority !== false) return plan;
  return withSetting(plan, "availability.minority", given.availability?.minority);
}
