/** A power loss is also a kill, and the kill alone may be enough. */
import { faultCall } from "../../../core/history/fault-call.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Plan } from "../../../core/plan.ts";
import { withoutFault } from "../../../core/script/play.ts";

/** The plan with a kill in place of each power loss. */
export function withKills(plan: Plan): Plan {
  const { faults, script, scriptSteps, faultSchedule } = plan;
  return {
    ...plan,
    faults: [...new Set(faults.map(plain))],
    ...(script && {
      script: script.map((call) => {
        if (call.thread !== undefined) return call;
        const { verb, fault } = faultCall(call.f);
        return withPowerOn(fault === "power" ? { ...call, f: `${verb}-kill` } : call, fault);
      }),
    }),
    ...(scriptSteps && {
      scriptSteps: scriptSteps.map((step) => ({
        ...withPowerOn(step, step.fault),
        ...(step.fault && { fault: plain(step.fault) }),
        ...(step.heal && { heal: plain(step.heal) }),
      })),
    }),
    ...(faultSchedule && {
      faultSchedule: faultSchedule.map((entry) => ({
        ...withPowerOn(entry, entry.fault),
        ...(entry.fault && { fault: plain(entry.fault) }),
      })),
    }),
  };
}

/** Whether a kill can take the place of anything in the plan. */
export function cutsPower(plan: Plan): boolean {
  return JSON.stringify(withKills(plan)) !== JSON.stringify(plan);
}

/** The plan that has to pass if a failure is to need this fault. */
export function lacking(plan: Plan, fault: string): Plan {
  return fault === "power" ? withKills(plan) : withoutFault(plan, fault);
}

function plain(fault: string): string {
  return fault === "power" ? "kill" : fault;
}

/** A `restart` that leaves the power on. */
function withPowerOn<Entry extends { readonly value?: Json | undefined }>(
  entry: Entry,
  fault: string | undefined,
): Entry {
  const { power, ...value } = fields(entry.value ?? null);
  return fault === "restart" && power === true ? { ...entry, value } : entry;
}
