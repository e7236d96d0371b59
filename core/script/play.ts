/** What a plan plays. Users write every script under `script`, and a complete plan has a field for each form. */
import { z } from "zod";
import { faultCall } from "../history/fault-call.ts";
import {
  CONCLUDE,
  type Plan,
  PlanFields,
  type PlanInput,
  parse,
  type ScheduledFault,
  ScriptedCall,
} from "../plan.ts";
import { UsageError } from "../usage-error.ts";
import { injectedBy, withoutInjections } from "./recorded.ts";
import { isByRoles, misspelling, type Step } from "./steps.ts";
import { withoutSteps } from "./without-steps.ts";

type Scripts = Pick<PlanInput, "script" | "scriptSteps" | "exploredCase" | "faultSchedule">;

/** The fields that say what a plan plays. A plan that has one of them drops the others from its defaults. */
export const PLAYED = ["faultSchedule", "script", "scriptSteps", "exploredCase"] as const;

type Play =
  /** The workload's random load, with random faults unless it has a schedule. */
  | { readonly kind: "load"; readonly schedule: readonly ScheduledFault[] | undefined }
  /** Calls at fixed times, whose seconds and node names belong to one seed of one build. */
  | { readonly kind: "calls"; readonly calls: readonly z.input<typeof ScriptedCall>[] }
  /** A script by roles. */
  | { readonly kind: "steps"; readonly steps: readonly Step[] }
  /** The plan's `exploredCase`. */
  | { readonly kind: "case" };

/** It takes a plan as it was written, or a complete one. */
export function playOf({ script, scriptSteps, exploredCase, faultSchedule }: Scripts): Play {
  if (exploredCase !== undefined) return { kind: "case" };
  const steps = isByRoles(script) ? script : scriptSteps;
  if (steps !== undefined) return { kind: "steps", steps: steps as Step[] };
  if (script !== undefined) return { kind: "calls", calls: script as ScriptedCall[] };
  return { kind: "load", schedule: faultSchedule as ScheduledFault[] | undefined };
}

/** The plan with other steps in place of its script by roles. */
export function withSteps(plan: PlanInput, steps: readonly Step[]): PlanInput {
  return { ...plan, [isByRoles(plan.script) ? "script" : "scriptSteps"]: steps };
}

/** Each start of a fault in a script or a schedule, if the plan has one. The plan need not be valid. */
function startedFaults(plan: Scripts): { readonly fault: string; readonly value: unknown }[] | undefined {
  const play = playOf(plan);
  if (play.kind === "case") return undefined;
  const entries = play.kind === "load" ? play.schedule : play.kind === "steps" ? play.steps : play.calls;
  if (!Array.isArray(entries)) return undefined;
  return entries.map(Object).flatMap(({ fault, f, thread, value }) => {
    if (play.kind !== "calls") return typeof fault === "string" ? [{ fault, value }] : [];
    const call = faultCall(String(f));
    return thread === undefined && call.verb === "start" ? [{ fault: call.fault, value }] : [];
  });
}

/** The kinds of faults that a script or a schedule starts, if the plan has one. */
export function playedFaults(plan: Scripts): string[] | undefined {
  const names = startedFaults(plan)?.map(({ fault }) => fault);
  return names && [...new Set(names)];
}

/** Whether a script or a schedule has a `restart` that cuts the power, and so needs what the fault `power` needs. */
export function restartsByPowerLoss(plan: Scripts): boolean {
  return (
    startedFaults(plan)?.some(({ fault, value }) => fault === "restart" && Object(value).power === true) ??
    false
  );
}

/** Counts the faults and client operations that a plan spells out, which is the size of a script for a reader. */
export function sizeOf(plan: Scripts): { readonly faults: number; readonly operations: number } {
  const operations = statedCalls(plan).reduce((sum, { times = 1 }) => sum + times, 0);
  return { faults: startedFaults(plan)?.length ?? 0, operations };
}

/** The plan without one kind of fault. A script still makes all its calls. */
export function withoutFault(plan: Plan, fault: string): Plan {
  const { kind } = playOf(plan);
  if (kind === "steps") return withoutSteps(plan, (step) => step.fault === fault);
  if (kind === "load") return { ...plan, faults: plan.faults.filter((name) => name !== fault) };
  return withoutInjections(plan, (call) => injectedBy(call) === fault);
}

/** A call of a client, by roles or at a fixed time, with its position in the script. */
export type StatedCall = Step & {
  readonly f: string;
  readonly position: number;
  readonly thread?: number | undefined;
};

/** The calls that a valid plan spells out for clients, in the order in which they begin. */
export function statedCalls(plan: Scripts): StatedCall[] {
  const play = playOf(plan);
  if (play.kind === "steps")
    return play.steps.flatMap(({ f, ...step }, position) =>
      f === undefined ? [] : { ...step, f, position },
    );
  return ((play.kind === "calls" ? play.calls : []) as readonly ScriptedCall[])
    .flatMap((call, position) => (call.thread === undefined ? [] : { ...call, position }))
    .sort((a, b) => a.at - b.at);
}

/** Gives a script by roles, as it was written, this timing unless the plan states one. */
export function withTiming<P extends Pick<PlanInput, "script" | "scriptTiming">>(
  plan: P,
  timing: "varied" | "exact",
): P {
  return isByRoles(plan.script) ? { ...plan, scriptTiming: plan.scriptTiming ?? timing } : plan;
}

const ByRoles = z.object({ script: PlanFields.shape.scriptSteps });

/**
 * The one parser of plans, for a `schema` that extends `PlanFields`. It moves a script by roles to `scriptSteps`, since
 * the code that reads a parsed plan's `script` takes it for a list of calls at fixed times. Throws UsageError that begins
 * with `source`.
 */
export function parsePlanWith<T>(schema: z.ZodType<T>, given: unknown, source: string): T {
  const { script, scriptSteps, faultSchedule } = Object(given) as { readonly [field: string]: unknown };
  for (const [field, entries] of Object.entries({ script: isByRoles(script) && script, faultSchedule }))
    for (const [i, entry] of Array.isArray(entries) ? entries.entries() : []) {
      const mistake = misspelling(entry);
      if (mistake !== undefined) throw new UsageError(`${source}: ${field}.${i}: ${mistake}`);
    }
  const withScriptSteps = (steps: unknown): T =>
    parse(
      schema,
      { ...withTiming(Object(given), "varied"), script: [{ at: 0, f: CONCLUDE }], scriptSteps: steps },
      source,
    );
  if (isByRoles(script)) return withScriptSteps(parse(ByRoles, { script }, source).script);
  if (script === undefined && scriptSteps !== undefined) return withScriptSteps(scriptSteps);
  // Only the first invalid call is reported: an error for each of a million calls would fill the heap.
  const calls: readonly unknown[] = Array.isArray(script) ? script : [];
  const wrong = calls.findIndex((call) => !ScriptedCall.safeParse(call).success);
  return parse(schema, wrong < 0 ? given : { ...Object(given), script: calls.slice(0, wrong + 1) }, source);
}
