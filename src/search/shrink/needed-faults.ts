/** Whether a failure needs a kind of fault: runs with it are compared with runs without it. */

import { faultCall } from "../../../core/history/fault-call.ts";
import { IDLE } from "../../../core/history/op.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import type { FaultEvidence, Tally } from "../../../core/result/cause.ts";
import type { RunResult } from "../../../core/result.ts";
import { unitsOf } from "../../../core/script/recorded.ts";
import { pValue } from "../../../core/statistics.ts";
import { withoutSteps } from "./steps.ts";

/** The significance level: 0.05, and a little more for rounding. */
const CHANCE = 0.051;
/** The first step of the recovery cuts the other nodes off, so a script that has it is not free of faults. */
const HEAL_CORE = "heal-core";

export const NO_RUNS: Tally = { runs: 0, failed: 0 };

export function counting({ runs, failed }: Tally, fails: boolean | undefined): Tally {
  return fails === undefined ? { runs, failed } : { runs: runs + 1, failed: failed + Number(fails) };
}

export function evidenceOf(fault: string, having: Tally, without: Tally): FaultEvidence {
  return { fault, with: having, without, isNeeded: isSignificant(having, without) };
}

/** Whether no run failed without a thing, and too many with it for a coincidence. */
export function isSignificant(having: Tally, without: Tally): boolean {
  const chance = pValue({ times: 0, tries: without.runs }, { times: having.failed, tries: having.runs });
  return without.failed === 0 && chance < CHANCE;
}

/** The kinds of faults that were injected in the run of a plan. */
export function injectedIn({ script = [] }: Plan, { faults }: RunResult): string[] {
  const started = faults.filter(({ starts }) => starts > 0).map(({ fault }) => fault);
  return started.length === 0 && script.some(({ f }) => f === HEAL_CORE) ? [HEAL_CORE] : started;
}

/** The kind of fault that a call of a script injects; undefined if it injects none. */
export function injectedBy({ f, thread }: ScriptedCall): string | undefined {
  const { verb, fault } = faultCall(f);
  if (thread !== undefined) return undefined;
  return verb === "start" ? fault : f === HEAL_CORE ? f : undefined;
}

export function withoutFault(plan: Plan, fault: string): Plan {
  if (plan.scriptSteps !== undefined) return withoutSteps(plan, (step) => step.fault === fault);
  if (plan.script === undefined) return { ...plan, faults: plan.faults.filter((name) => name !== fault) };
  return withoutInjections(plan, (call) => injectedBy(call) === fault);
}

/** The nemesis idles in place of these injections and their heals, so the script lasts as long. */
export function withoutInjections(plan: Plan, isLeftOut: (call: ScriptedCall) => boolean): Plan {
  if (plan.script === undefined) return plan;
  const units = unitsOf(plan.script).faults;
  const gone = new Set(units.filter(([call]) => call && injectedBy(call) && isLeftOut(call)).flat());
  return {
    ...plan,
    script: plan.script.map((call) => (gone.has(call) ? { at: call.at, f: IDLE, value: null } : call)),
  };
}
