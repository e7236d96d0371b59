/** The guarantees that the settings of a configuration give up, as their options declare. */
import { z } from "zod";
import { weakeningsIn } from "../../../core/plan/option-marks.ts";
import { type Plan, PlanFields } from "../../../core/plan.ts";
import { type Registry, systemOf, workloadOf } from "../../registry.ts";
import { groupsOfSystem, groupsOfWorkload } from "../../run/option-groups.ts";

/** `path` is that of the option. */
export const GivenUp = z.object({ path: z.string(), guarantee: z.string(), risk: z.string() }).readonly();
export type GivenUp = z.infer<typeof GivenUp>;

export function givenUpBy(plan: Plan, project: Registry): GivenUp[] {
  return [
    { prefix: "", schema: PlanFields, values: plan },
    ...groupsOfSystem(systemOf(plan, project), plan),
    ...groupsOfWorkload(workloadOf(plan, project), plan),
  ].flatMap((group) => weakeningsIn(group, plan));
}
