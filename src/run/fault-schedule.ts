/** Completes and checks the fields of a plan that say when faults start and how long they last. */
import type { Plan, PlanInput } from "../../core/plan.ts";
import { playedFaults, playOf } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";

/** A plan that names no faults has those of its steps. */
export function withScheduledFaults(input: PlanInput): PlanInput {
  const faults = input.faults === undefined && playOf(input).kind !== "calls" && playedFaults(input);
  return faults ? { ...input, faults } : input;
}

/** Throws UsageError if the times contradict each other. Returns a remark on each entry that is left out. */
export function requireSchedule(plan: Plan): string[] {
  const { faultSchedule = [], faultDuration, maxFaultDuration = Infinity } = plan;
  if ((faultDuration ?? 0) > maxFaultDuration)
    throw new UsageError(`maxFaultDuration is below the faultDuration of ${faultDuration} s; raise it`);
  if (plan.script !== undefined)
    return faultSchedule.length > 0 ? ["faultSchedule has no effect: the plan has a script."] : [];
  const remarks: string[] = [];
  for (const [i, { at, fault }] of faultSchedule.entries()) {
    if (!plan.faults.includes(fault))
      remarks.push(`faultSchedule.${i} is left out: ${fault} is not among the faults.`);
    else if (at >= plan.duration)
      remarks.push(`faultSchedule.${i} is left out: the load ends after ${plan.duration} s.`);
  }
  return remarks;
}
