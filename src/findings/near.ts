/** The random trials near a reproducer, which have only what the finding needs. */
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Project } from "../project/config.ts";
import { testOf } from "../run/assemble.ts";
import { resolveAll } from "../run/resolve.ts";
import type { Pattern } from "./pattern.ts";

/** The load of a trial that is made from a script. */
const LOAD = { duration: 15, faultInterval: 2, rate: 20 };

/** A script's faults and settings under a random load. Another bug with the same signature needs what it lacks. */
export function trialNear(shrunk: Plan, { functions }: Pattern, project: Project): PlanInput {
  const { script: _, scriptSteps: __, future: ___, branches: ____, ...plan } = shrunk;
  const operations = functions.length > 0 ? testOf(resolveAll(shrunk, project)).workload.operations?.() : [];
  const others = (operations ?? []).filter(({ f }) => !functions.includes(f)).map(({ f }) => [f, 0]);
  // The length and the rate of a plan say nothing of its steps.
  const seconds = shrunk.scriptSteps ? LOAD.duration / 2 : plan.duration;
  return {
    ...plan,
    workloadOptions: { ...plan.workloadOptions, ...Object.fromEntries(others) },
    duration: plan.faults.length === 0 ? seconds : Math.max(LOAD.duration, 2 * seconds),
    ...(shrunk.scriptSteps && { rate: Math.min(plan.rate || Infinity, LOAD.rate) }),
    faultInterval: Math.min(LOAD.faultInterval, plan.faultInterval),
  };
}
