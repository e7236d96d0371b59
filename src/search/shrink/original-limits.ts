/** Keeps the shrinker within the limits of the plan that failed, since a correct system may fail beyond those limits. */
import { faultSpans } from "../../../core/history/fault-spans.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { whyBeyondLimits } from "../../../core/script/limits.ts";
import { lastStageFault, shownAt } from "./ending.ts";
import type { Found } from "./shrinking.ts";

/** Whether the steps of a smaller plan keep each limit that the original kept. A script that a user wrote may have kept none. */
export function keepsLimits({ scriptSteps: steps, nodes }: Plan, { plan, run }: Found): boolean {
  const { target, maxFaultDuration, scriptSteps: original = [] } = plan;
  // A plan that allows the last stage lets it take any one node away, for as long as it needs.
  if (steps === undefined || (target ?? maxFaultDuration) === undefined || lastStageFault(run)) return true;
  return [{ target }, { maxFaultDuration }].every(
    (limit) =>
      whyBeyondLimits(steps, { ...limit, nodes }) === undefined ||
      whyBeyondLimits(original, { ...limit, nodes: plan.nodes }) !== undefined,
  );
}

/** Whether a fault at a fixed time had lasted too long by the failure, as it may once its heal has been removed or delayed. */
export function outlastsLimit(found: Found, original: Found): boolean {
  const { maxFaultDuration } = original.plan;
  if (maxFaultDuration === undefined || found.plan.scriptSteps || lastStageFault(original.run)) return false;
  return longestFault(found) > Math.max(maxFaultDuration * SECOND, longestFault(original)) + MILLISECOND;
}

/**
 * How far the faults have made an outage unavoidable, as when all nodes are killed: 0 if not at all, 1 if in part, and 2
 * if only that part breaks the limit, so that no fix could pass. A higher degree is another outage than the original.
 */
export function unavoidability({ run, failure }: Found): number {
  const { anomalies = [] } = run.result.verdicts.find(({ checker }) => checker === failure.checker) ?? {};
  const degrees = anomalies.map(({ name, facts: { elapsedNs, unavoidableNs, limitNs } = {} }) => {
    if (name !== failure.anomaly || unavoidableNs === undefined) return 0;
    return Number(elapsedNs) - Number(unavoidableNs) <= Number(limitNs) ? 2 : 1;
  });
  return Math.max(0, ...degrees);
}

function longestFault({ run, failure }: Found): Nanos {
  const shown = shownAt(run, failure);
  const lengths = faultSpans(run.history).map(({ from, until }) => Math.min(until, shown) - from);
  return Math.max(0, ...lengths);
}
