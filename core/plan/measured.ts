/** A load is measured if a limit, a night or a study rests on its times. The simulator must then leave those times alone. */
import type { PlanInput } from "../plan.ts";

type Measuring = Pick<PlanInput, "measured" | "arrivalProcess" | "availability">;

/** A steady load and a limit on availability both serve to measure, whatever `measured` says. */
export function isLoadMeasured({ measured, arrivalProcess, availability = {} }: Measuring): boolean {
  const { outage, recovery, awaits } = availability;
  return measured === true || arrivalProcess === "steady" || (outage ?? recovery ?? awaits) !== undefined;
}
