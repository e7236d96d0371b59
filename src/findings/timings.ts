/** The seeds and timings of a plan. A changed timeout moves a bug in time, so a plan is also run faster and slower. */

import { endsSpan, faultCall, spanKey } from "../../core/history/fault-call.ts";
import type { Json } from "../../core/history/op.ts";
import { BRIEF_MS, Case } from "../../core/plan/case.ts";
import { CONCLUDE, type PlanInput } from "../../core/plan.ts";
import { secondsOfFault } from "../../core/script/limits.ts";
import { playOf, withSteps } from "../../core/script/play.ts";
import type { Step } from "../../core/script/steps.ts";

/** The largest factor by which a wait is stretched or shortened. */
const MOST_STRETCH = 3;
/** Seconds below which a wait orders messages, and waits for no timer. */
const LEAST_WAIT = 0.05;
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;
const LONGEST_MS = 400_000;
const MOST_NAMED_CHANGES = 5;

type Entry = NonNullable<PlanInput["script"]>[number];

/** The `i`-th variation. The one of 0 is the plan itself. */
export function variationOf(plan: PlanInput, i: number, keepsTimings = false): PlanInput {
  if (i === 0) return plan;
  const seeded = { ...plan, seed: ((plan.seed ?? 0) + i) % Number.MAX_SAFE_INTEGER };
  if (keepsTimings) return seeded;
  // Any few variations in a row cover the range evenly.
  const position = (i * GOLDEN_RATIO) % 1;
  const exponent = playOf(plan).kind === "case" ? position : 2 * position - 1;
  return stretched(seeded, Math.exp(exponent * Math.log(MOST_STRETCH)));
}

/** The plan with its waits and faults `factor` times as long, as far as its limits allow. */
function stretched(plan: PlanInput, factor: number): PlanInput {
  const { availability, maxFaultDuration } = plan;
  const play = playOf(plan);
  // A longer fault may rightly exceed a bound in seconds.
  if (play.kind === "load" || (availability?.outage ?? availability?.recovery) !== undefined) return plan;
  if (play.kind === "case") return ofCase(plan, factor);
  const allowedFor = (lengths: readonly number[]): number =>
    lengths.reduce(
      (most, length) => Math.min(most, Math.max(1, (maxFaultDuration as number) / length)),
      factor,
    );
  const allowed =
    maxFaultDuration === undefined
      ? factor
      : allowedFor(
          play.kind === "steps"
            ? play.steps.flatMap(({ fault }, i) => (fault === undefined ? [] : secondsOfFault(play.steps, i)))
            : spansIn(play.calls).map(({ start, end = Infinity }) => end - start),
        );
  if (play.kind === "calls") return ofCalls(plan, play.calls, allowed);
  const steps = play.steps.map((step) => scaled(step, allowed));
  return withSteps(plan, steps);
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
  // Shrinking drops the last heals, but many faults count their effects only then. They follow the last timeout.
  const open = spansIn(calls).filter(({ end }) => end === undefined);
  const latest = (open[0]?.start ?? now) + (plan.maxFaultDuration ?? Infinity);
  const at = Math.max(now, Math.min(latest, now + (plan.timeout ?? 0)));
  const heals = [...new Set(open.map(({ fault }) => fault))].map((fault) => ({ at, f: `heal-${fault}` }));
  const duration = Math.max(plan.duration ?? 0, Math.ceil(heals[0]?.at ?? now) + 1);
  return { ...plan, script: [...calls, ...heals], duration };
}

interface Span {
  readonly fault: string;
  readonly key: string;
  readonly start: number;
  end?: number;
}

/** The faults of calls at fixed times, the earliest first. */
function spansIn(calls: readonly Entry[]): Span[] {
  const spans: Span[] = [];
  const ofNemesis = calls.filter(({ thread }) => thread === undefined);
  for (const { at = 0, f = "", value = null } of ofNemesis.sort((a, b) => (a.at ?? 0) - (b.at ?? 0))) {
    const { verb, fault } = faultCall(f);
    if (verb === "start") spans.push({ fault, key: spanKey(fault, value as Json), start: at });
    for (const span of spans)
      if (f === CONCLUDE || f === "heal-all" || (verb === "heal" && endsSpan(fault, value as Json, span.key)))
        span.end ??= at;
  }
  return spans;
}

/** A case only gets longer, since a service may need all its time to settle. */
function ofCase(plan: PlanInput, factor: number): PlanInput {
  const given = Case.parse(plan.exploredCase);
  const mostMs = Math.min(LONGEST_MS, Math.floor(1_000 * (plan.maxFaultDuration ?? Infinity)));
  const longer = (ms: number): number =>
    ms <= BRIEF_MS ? ms : Math.max(ms, Math.min(mostMs, Math.round(ms * factor)));
  const faults = given.faults.map((fault) => ({ ...fault, forMs: longer(fault.forMs) }));
  const during = given.during.map((step) => (step.waitMs ? { ...step, waitMs: longer(step.waitMs) } : step));
  const timeout = plan.timeout === undefined ? undefined : Math.min(3_600, plan.timeout * factor);
  return { ...plan, ...(timeout && { timeout }), exploredCase: { ...given, faults, during } };
}

/** It rounds down to milliseconds, so that a sum of waits stays within a limit. */
function scaled(step: Step, factor: number): Step {
  const changed = (["at", "wait", "duration"] as const).flatMap((field) => {
    const seconds = step[field];
    return seconds === undefined || factor === 1
      ? []
      : [[field, Math.floor(1_000 * seconds * factor) / 1_000]];
  });
  return { ...step, ...Object.fromEntries(changed) };
}

/** How a variation differs from its plan, as in "seed 4, script.1.duration 6.5 (not 3)". Undefined if it does not. */
export function variationInWords(plan: PlanInput, variation: PlanInput): string | undefined {
  const shown = (value: unknown): string =>
    JSON.stringify(value, (_, each) => (typeof each === "number" ? Number(each.toFixed(3)) : each));
  const changes = (path: string, before: unknown, after: unknown): string[] => {
    if (shown(before) === shown(after)) return [];
    if (before === undefined) return [`${path} ${shown(after)}`];
    if (Object(after) !== after) return [`${path} ${shown(after)} (not ${shown(before)})`];
    return Object.entries(Object(after)).flatMap(([name, inner]) =>
      changes(`${path}.${name}`, Object(before)[name], inner),
    );
  };
  const [before, after] = [plan, variation].map(
    ({ exploredCase }) => exploredCase && Case.parse(exploredCase),
  );
  const ofSteps = (field: "script" | "scriptSteps"): string[] => {
    const [own = [], varied = []]: (readonly Entry[] | undefined)[] = [plan[field], variation[field]];
    if (own.length === 0 || varied.length <= own.length)
      return changes("script", plan[field], variation[field]);
    // The further steps are waits for overtaken calls, and each comes before a fault or a heal.
    const [kept, waits]: [Entry[], string[]] = [[], []];
    for (const step of varied)
      if (step.wait === undefined || own[kept.length]?.wait !== undefined) kept.push(step);
      else waits.push(`a wait of ${step.wait} s after step ${kept.length}`);
    return [...waits, ...changes("script", own, kept)];
  };
  const all = [
    ...(variation.seed === plan.seed ? [] : [`seed ${variation.seed}`]),
    ...ofSteps("script"),
    ...ofSteps("scriptSteps"),
    ...changes("exploredCase", before, after),
    ...changes("timeout", plan.timeout, variation.timeout),
  ];
  const more = all.length > MOST_NAMED_CHANGES ? ` and ${all.length - MOST_NAMED_CHANGES} more` : "";
  return all.length === 0 ? undefined : all.slice(0, MOST_NAMED_CHANGES).join(", ") + more;
}
