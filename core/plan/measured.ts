/** A load is measured if a limit, a night or a study rests on its times. The simulator must then leave those times alone. */
import type { PlanInput } from "../plan.ts";

type Measuring = Pick<PlanInput, "measuredLoad" | "arrivalProcess" | "availability">;

/** A steady load and a limit on availability both serve to measure, whatever `measuredLoad` says. */
export function isLoadMeasured({ measuredLoad, arrivalProcess, availability = {} }: Measuring): boolean {
  const { outage, recovery, awaits } = availability;
  return measuredLoad === true || arrivalProcess === "steady" || (outage ?? recovery ?? awaits) !== undefined;
}
