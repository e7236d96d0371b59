/** A load is measured if a limit, a night or a study rests on its times. The simulator must then leave those times alone. */
import type { PlanInput } from "../plan.ts";

type Probing = Pick<PlanInput, "availability" | "probeInterval">;

/** A steady load and probes both serve to measure, whatever `measuredLoad` says. */
export function isLoadMeasured(plan: Probing & Pick<PlanInput, "measuredLoad" | "arrivalProcess">): boolean {
  return plan.measuredLoad === true || plan.arrivalProcess === "steady" || isProbed(plan);
}

/** Extra traffic can hide bugs, so only a plan that asks for probes has them. */
export function isProbed({ availability = {}, probeInterval }: Probing): boolean {
  const { outage, recovery, awaits } = availability;
  return (probeInterval ?? outage ?? recovery ?? awaits) !== undefined;
}
