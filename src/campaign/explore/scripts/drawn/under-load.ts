/** Drawn scripts for any workload: its random load takes the place of the writes and reads of a register. */
import type { Step } from "../../../../../core/script/steps.ts";

/** Operations per second. */
export const LOAD_RATE = 20;
/** How many operations of the load are waited for in place of one call, since only some of them write. */
const OPERATIONS_PER_CALL = 2;

/** The load begins at the first call. Each step keeps its position, by which situations are found again. */
export function underLoad(steps: readonly Step[]): Step[] {
  const first = steps.findIndex(({ f }) => f !== undefined);
  return steps.map((step, position) => {
    if (position === first) return { load: true };
    if ((step.f ?? step.load) === undefined) return step;
    return { wait: ((step.times ?? 1) * OPERATIONS_PER_CALL) / LOAD_RATE };
  });
}
