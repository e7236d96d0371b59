/** The settings that no real backend can follow. */
import { type Plan, PlanFields, reseedsOf } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";

/** Throws UsageError if a plan asks for what only the simulator can guarantee. */
export function requireReal(plan: Plan): void {
  const simulated = PlanFields.parse({ system: plan.system });
  if (reseedsOf(plan).length > 0)
    throw new UsageError(
      `${plan.future ? "future" : "branches"}: only a simulated run can be reseeded; backend ${plan.place} has real nodes`,
    );
  // Real disks get no added stalls, except under a disk fault, where `disk.steady` turns them off.
  for (const group of ["network", "disk", "processor"] as const)
    for (const [name, value] of Object.entries(plan[group]))
      if (
        `${group}.${name}` !== "disk.steady" &&
        value !== (simulated[group] as { readonly [name: string]: unknown })[name]
      )
        throw new UsageError(
          `${group}.${name} describes simulated machines; backend ${plan.place} has real ones: leave it out, or use --place simulated`,
        );
}
