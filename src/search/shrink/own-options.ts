/**
 * Guards the resets of options that may affect the system's guarantees. A default may let the same script fail for
 * another cause, as when a store keeps nothing on disk by default. The shrunk run would then show a failure that the user
 * has not asked about.
 */
import type { Plan } from "../../../core/plan.ts";
import { SEEDS, type Shrinking } from "./shrinking.ts";

/** The options of the best plan that are no tunables, and not at their default. */
export function ownOptions({ space, plan }: Shrinking): readonly string[] {
  const names = Object.keys(space.options(plan)).filter((name) => !space.tunables.includes(name));
  return space.changed(plan, names);
}

/**
 * Runs a stage that resets options. It is undone if the failure then does without an option that it needed before, since
 * that shows another cause. Resolves to whether the stage was kept.
 */
export async function keepingCause(shrinking: Shrinking, stage: () => Promise<void>): Promise<boolean> {
  const { best, space } = shrinking;
  const own = ownOptions(shrinking);
  await stage();
  const left = ownOptions(shrinking);
  if (own.length < 2 || left.length === own.length) return true;
  const failsWithout = async (name: string, plan: Plan): Promise<boolean> => {
    for (let i = 0; i < (shrinking.options.costly === true ? 1 : SEEDS); i++)
      if (await shrinking.fail({ ...space.reset(plan, [name]), seed: plan.seed + i })) return true;
    return false;
  };
  for (const name of own) {
    if (await failsWithout(name, best.plan)) continue;
    // Beyond the budget, no plan fails.
    if (shrinking.isOver || (left.includes(name) && !(await failsWithout(name, shrinking.plan)))) continue;
    shrinking.take(best);
    return false;
  }
  return true;
}
