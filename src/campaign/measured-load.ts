import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { isLoadMeasured } from "../../core/plan/measured.ts";
import type { PlanInput } from "../../core/plan.ts";
import { isDeterministic, type Registry, systemOf } from "../registry.ts";

/**
 * The plan of a run whose figures a night or a study uses. It gets the field `measuredLoad` only if the simulator could
 * otherwise brake its programs, since the field lengthens the command that repeats the run.
 */
export function withMeasuredLoad(plan: PlanInput, registry: Registry): PlanInput {
  const mayBrake =
    isDeterministic(plan) && !isLoadMeasured(plan) && !simulatedBackend.runs(systemOf(plan, registry));
  return mayBrake ? { ...plan, measuredLoad: true } : plan;
}
