/**
 * The nemesis makes one call at a time. So a slow call, such as a graceful stop that uses up its grace period, holds up
 * the heals of other faults. This names the faults that have therefore lasted longer than the plan allows.
 */
import { isInstant } from "../../history/declared.ts";
import { endsSpan, faultCall, spanKey } from "../../history/fault-call.ts";
import type { Nanos, Op } from "../../history/op.ts";
import { type Plan, statedSteps } from "../../plan.ts";
import { SECOND, seconds } from "../../runtime/runtime.ts";
import { altered, type Omission } from "../../scope.ts";

/** Ordinary calls may delay a heal by so much. */
const TOLERANCE: Nanos = 2 * SECOND;

/** The first late heal of each fault, from the events of the nemesis. */
export function lateHeals(nemesis: readonly Op[], plan: Plan): Omission[] {
  /** The faults in force, by the key of its span. */
  const open = new Map<string, { readonly fault: string; readonly length: Nanos; readonly since: Nanos }>();
  const late = new Map<string, Omission>();
  let call: Op | undefined;
  for (const event of nemesis) {
    const { verb, fault } = faultCall(event.f);
    if (event.type === "invoke") {
      call = event;
      for (const key of verb === "heal" ? [...open.keys()] : [])
        if (fault === "core" || fault === "all" || endsSpan(fault, event.value, key)) open.delete(key);
    } else if (call !== undefined) {
      for (const { fault: waiting, length, since } of open.values()) {
        if (event.time - Math.max(call.time, since + length) <= TOLERANCE || late.has(waiting)) continue;
        const sentence = `The fault ${waiting} lasted longer than the planned ${seconds(length, 1)}, because its heal had to wait for ${call.f}.`;
        late.set(waiting, altered(`the planned length of ${waiting}`, sentence));
      }
      if (verb === "start" && event.type === "ok" && !isInstant(fault, event.value))
        open.set(spanKey(fault, call.value), { fault, length: lengthOf(fault, plan), since: event.time });
    }
  }
  return [...late.values()];
}

/** The longest time for which the plan wants this fault in force. Random faults have only `maxFaultDuration`. */
function lengthOf(fault: string, plan: Plan): Nanos {
  const { maxFaultDuration = Infinity } = plan;
  const stated = statedSteps(plan).flatMap(({ step }) =>
    step.fault === fault ? (step.duration ?? Infinity) : [],
  );
  return SECOND * Math.min(maxFaultDuration, stated.length > 0 ? Math.max(...stated) : Infinity);
}
