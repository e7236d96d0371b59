/**
 * A fault or a heal that follows a call to a cut-off node may begin before the response. Such a run cannot tell a node
 * that rightly lets the call hang from one that would have served it a moment later. A run that waits can.
 */
import { PlanFields, type PlanInput } from "../plan.ts";
import type { RunResult } from "../result.ts";
import { playOf, withSteps } from "./play.ts";
import { nameOfOvertaken } from "./step-scope.ts";
import { isOpenBefore } from "./timing.ts";

/**
 * The plan of a run, with a wait after each call that a fault or a heal has overtaken. Undefined if there is no such
 * call, or if the wait could contradict what the plan says about time.
 */
export function withAwaitedCalls(plan: PlanInput, { scope }: RunResult): PlanInput | undefined {
  const play = playOf(plan);
  if (play.kind !== "steps") return undefined;
  const steps = play.steps.flatMap((step, position) => {
    const isOvertaken = scope?.notTried.some(({ what }) => what === nameOfOvertaken(position, step));
    return isOvertaken && isOpenBefore(position + 1, play.steps, plan)
      ? [step, { wait: PlanFields.shape.timeout.parse(plan.timeout) }]
      : step;
  });
  if (steps.length === play.steps.length) return undefined;
  return withSteps(plan, steps);
}
