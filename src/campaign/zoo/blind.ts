/** The search of `faultline hunt` with a planted bug switched on. It gets the bug's name, but not what exposes it. */

import type { Plan, PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { Hunter } from "../hunt/hunter.ts";
import { observe } from "../observation/observation.ts";
import { spaceOf } from "../space/space.ts";
import { breakdown } from "../trial.ts";
import { blindPlan, type Search } from "./hunt.ts";
import type { BugTarget } from "./targets.ts";

/**
 * The trials of `faultline hunt --bug BUG --seed SEED --no-corpus --jobs 1`. "" is the build without a bug. A run that
 * fails without the bug too is no find: its plan goes to `falseAlarm`, and the search goes on.
 */
export function blindSearch(
  target: BugTarget,
  seed: number,
  run: (plan: Plan) => Promise<Run>,
  falseAlarm: (plan: PlanInput) => void,
  registry = builtins,
): Search {
  const bug = target.name;
  const hunter = new Hunter(spaceOf(blindPlan(target), registry), seed);
  return async () => {
    const task = hunter.next();
    const plan = resolve(task.plan, registry);
    try {
      const finished = await run(plan);
      hunter.absorb(task, observe(plan.workload, finished));
      const isSuspect = bug !== "" && finished.result.validity === "invalid";
      if (!isSuspect || (await run({ ...plan, bug: "" })).result.validity !== "invalid")
        return { plan, seed, result: finished.result };
      falseAlarm({ ...task.plan, bug: "" });
      return { plan, seed, result: undefined };
    } catch (error) {
      // A bug may wreck a cluster so that a fault cannot be healed. That is no finding, and no reason to stop.
      if (bug === "") throw error;
      hunter.absorb(task, breakdown(error));
      return { plan, seed, result: undefined };
    }
  };
}
