/** The seeds and timings of a plan. A changed timeout moves a bug in time, so a plan is also run faster and slower. */
import { BRIEF_MS, Case } from "../../core/case.ts";
import { faultCall, spanNumberOf } from "../../core/history/fault-call.ts";
import type { Json } from "../../core/history/op.ts";
import { CONCLUDE, type PlanInput } from "../../core/plan.ts";
import { isTimed } from "./reproducer.ts";

/** The largest factor by which a wait is stretched or shortened. */
const MOST_STRETCH = 3;
/** Seconds below which a wait orders messages, and waits for no timer. */
const LEAST_WAIT = 0.05;
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
const LONGEST_MS = 400_000;

type Entry = NonNullable<PlanInput["script"]>[number];

/** The `i`-th variation. The one of 0 is the plan itself. */
export function variationOf(plan: PlanInput, i: number): PlanInput {
  if (i === 0) return plan;
  const seeded = { ...plan, seed: ((plan.seed ?? 0) + i) % Number.MAX_SAFE_INTEGER };
  const { script, scriptSteps, exploredCase, availability } = plan;
  // A longer fault may rightly exceed a bound in seconds.
  if (script === undefined || (availability?.outage ?? availability?.recovery) !== undefined) return seeded;
  // Any few variations in a row cover the range evenly.
  const position = (i * GOLDEN_RATIO) % 1;
  if (exploredCase !== undefined) return ofCase(seeded, stretch(position));
  const factor = stretch(2 * position - 1);
  if (isTimed(plan)) return ofCalls(seeded, script, factor);
  const steps = (scriptSteps ?? script).map((step) => scaled(step, ["at", "wait", "duration"], factor));
  return { ...seeded, [scriptSteps ? "scriptSteps" : "script"]: steps };
}

function stretch(exponent: number): number {
  return Math.exp(exponent * Math.log(MOST_STRETCH));
}

/** The first call comes no sooner, since the system has to boot before it. */
function ofCalls(plan: PlanInput, script: readonly Entry[], factor: number): PlanInput {
  let [before, now] = [0, 0];
  const calls = script
    .toSorted((a, b) => (a.at ?? 0) - (b.at ?? 0))
    .map((call, i) => {
      const gap = (call.at ?? 0) - before;
      before += gap;
      now += gap < LEAST_WAIT ? gap : gap * (i === 0 ? Math.max(1, factor) : factor);
      return { ...call, at: now };
    });
  const heals = unhealedIn(calls).map((fault) => ({ at: now + (plan.timeout ?? 0), f: `heal-${fault}` }));
  const duration = Math.max(plan.duration ?? 0, Math.ceil(heals[0]?.at ?? now) + 1);
  return { ...plan, script: [...calls, ...heals], duration };
}

/** Shrinking drops the last heals, but many faults count their effects only then. They follow the last timeout. */
function unhealedIn(calls: readonly Entry[]): string[] {
  const open = new Set<string>();
  for (const { f = "", value = null, thread } of calls) {
    if (thread !== undefined) continue;
    const { verb, fault } = faultCall(f);
    if (f === CONCLUDE || f === "heal-all") open.clear();
    else if (verb === "start") open.add(fault);
    else if (verb === "heal" && spanNumberOf(value as Json) === undefined) open.delete(fault);
  }
  return [...open];
}

/** A case only gets longer, since a service may need all its time to settle. */
function ofCase(plan: PlanInput, factor: number): PlanInput {
  const given = Case.parse(plan.exploredCase);
  const longer = (ms: number): number =>
    ms <= BRIEF_MS ? ms : Math.min(LONGEST_MS, Math.round(ms * factor));
  const faults = given.faults.map((fault) => ({ ...fault, forMs: longer(fault.forMs) }));
  const during = given.during.map((step) => (step.waitMs ? { ...step, waitMs: longer(step.waitMs) } : step));
  const timeout = plan.timeout === undefined ? undefined : Math.min(3_600, plan.timeout * factor);
  return { ...plan, ...(timeout && { timeout }), exploredCase: { ...given, faults, during } };
}

function scaled(step: Entry, fields: readonly ("at" | "wait" | "duration")[], factor: number): Entry {
  const changed = fields.flatMap((field) => {
    const seconds = step[field];
    return seconds === undefined ? [] : [[field, Math.round(1_000 * seconds * factor) / 1_000]];
  });
  return { ...step, ...Object.fromEntries(changed) };
}
