/** What the steps of a script and the entries of a schedule add to the scope of a run. */

import { faultCall } from "../history/fault-call.ts";
import { isProbed } from "../plan/measured.ts";
import { type Plan, type PlanInput, type ScriptedCall, statedSteps } from "../plan.ts";
import { ineffectiveFaults, type MissedStep } from "../result.ts";
import type { Omission, Scope } from "../scope.ts";
import { playOf } from "./play.ts";
import { whyUnplayable } from "./schedule.ts";
import type { Step } from "./steps.ts";

/** All that a run has to account for, by position: steps by roles, entries of a schedule, or calls at fixed times. */
export function accountedSteps(plan: Plan): { path: string; step: Step }[] {
  const play = playOf(plan);
  if (play.kind !== "calls") return statedSteps(plan);
  return play.calls.map((call, position) => ({ path: `script.${position}`, step: stepOfCall(call) }));
}

/** The step by roles that does what a call at a fixed time does, without its details. */
function stepOfCall({ f, thread, optional }: Pick<ScriptedCall, "f" | "thread" | "optional">): Step {
  const { verb, fault } = faultCall(f);
  return { ...(thread === undefined && verb === "start" ? { fault } : { f }), optional };
}

/**
 * An entry of a schedule has to happen in every run of a campaign. A script's seeds vary its timing, so each of its steps
 * has to happen only in some run.
 */
export function omittedSteps(plan: Plan, missed: readonly MissedStep[]): Omission[] {
  const stated = accountedSteps(plan);
  const reasons = new Map(missed.map(({ step, why }) => [stated[step]?.path ?? "", why]));
  const ofSchedule = (plan.faultSchedule ?? []).flatMap(({ optional }, position): Omission[] => {
    const path = `faultSchedule.${position}`;
    const unplayable = whyUnplayable(plan, position);
    const why = unplayable?.why ?? reasons.get(path);
    if (why === undefined) return shortened(plan, position);
    return [{ ...missedStep(path, why), ...unplayable, ...(!optional && { isRequired: true }) }];
  });
  const ofScript = stated.flatMap((each) => {
    const why = reasons.get(each.path);
    return why === undefined ? [] : missedStep(nameOfStep(each), why);
  });
  return [...ofSchedule, ...ofScript.filter(isOfScriptStep)];
}

export const CORRECT_THE_STEP = "correct the step, or give it optional: true";

/** "step 3 of the script (read)" for the path "script.2". An entry of a schedule keeps its path. */
export function nameOfStep({ path, step }: { readonly path: string; readonly step: Step }): string {
  const [field, position] = path.split(".");
  const action = step.f ?? step.fault;
  return field === "script"
    ? `step ${Number(position) + 1} of the script${action ? ` (${action})` : ""}`
    : path;
}

/** What a run has not tested if the next step began before the response to this call. */
export function nameOfOvertaken(position: number, step: Step): string {
  return `${nameOfStep({ path: `script.${position}`, step })} before the next step`;
}

/** Why these runs of a script are vacuous together, with the remedy. Undefined if they are not, or if the plan has no script. */
export function whyScriptIsVacuous(
  results: Parameters<typeof ineffectiveFaults>[0],
  plan: PlanInput,
): string | undefined {
  const play = playOf(plan);
  const ineffective = ineffectiveFaults(results, plan);
  if (play.kind === "load" || play.kind === "case" || ineffective.length === 0) return undefined;
  const steps = play.kind === "steps" ? play.steps : play.calls.map(stepOfCall);
  for (const { step: position, why } of results.flatMap(({ missedSteps = [] }) => missedSteps)) {
    const [path, step] = [`script.${position}`, steps[position]];
    if (step && !step.optional && ineffective.some((name) => name === path || name === step.fault))
      return `${missedStep(nameOfStep({ path, step }), why).remark}; ${CORRECT_THE_STEP}`;
  }
  return `${ineffective.join(", ")} never took effect; correct the script`;
}

/** Such an omission means nothing to a reader who has not written the script. */
export function isOfScriptStep({ what }: Omission): boolean {
  return /^(step \d+ of the script|the (field \S+|whole target) of )/.test(what);
}

/** For a run whose script or schedule a search has drawn. The search says by itself which faults never took effect. */
export function withoutDrawnSteps(scope: Partial<Scope> = {}): Partial<Scope> {
  const notTried =
    scope.notTried?.filter(
      (each) => !isOfScriptStep(each) && !/^faultSchedule\.\d+( at its time)?$/.test(each.what),
    ) ?? [];
  return { ...scope, notTried };
}

function missedStep(what: string, why: string): Omission {
  return { what, why, remark: `${what} did not happen, since ${why}` };
}

/** The recovery heals a fault that was to outlast the load. */
function shortened(plan: Plan, position: number): Omission[] {
  const { at = 0, fault, duration = 0 } = plan.faultSchedule?.[position] ?? {};
  // A load that awaits the end of an outage goes on for as long as the fault causes that outage.
  if (isProbed(plan)) return [];
  if (at + duration <= plan.duration + 1e-9) return [];
  const why = `the load lasts ${plan.duration} s, and faults are healed after it`;
  return [{ what: `the whole ${duration} s of the ${fault} at ${at} s`, why, remedy: "Raise `duration`." }];
}

/** The settings of a random load and of random faults. */
const OF_THE_LOAD = /--duration|--fault-interval|holdMs|Run for longer/;

/** A script has no random load and no random faults, so a remedy that names their settings would change nothing. */
export function withRemediesFor(plan: PlanInput, scope: Scope): Scope {
  if (playOf(plan).kind === "load") return scope;
  const suited = (each: Omission): Omission => {
    const { remedy = "" } = each;
    if (!OF_THE_LOAD.test(remedy)) return each;
    const [, own] = remedy.split("; in a script, ");
    return {
      ...each,
      remedy: own ? `In the script, ${own}` : "Add calls or waits to the script that test this.",
    };
  };
  return { ...scope, notCompared: scope.notCompared.map(suited), notTried: scope.notTried.map(suited) };
}
