/** Turns a history into a script that repeats it, and splits a script into units that can be removed. */

import { faultCall, spanKey } from "../history/fault-call.ts";
import type { History, Operation } from "../history/history.ts";
import { AWAIT_MAJORITY } from "../history/minority.ts";
import { IDLE, type Json, NEMESIS } from "../history/op.ts";
import { invocationsOfProbes, workloadOperations } from "../history/probe-records.ts";
import { PROBE } from "../history/probed.ts";
import { UNMET } from "../history/unmet.ts";
import { CONCLUDE, factsOf, type Plan, type ScriptedCall } from "../plan.ts";
import type { RunResult } from "../result.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { ShrinkHints } from "../workload.ts";

/** Seconds after the end of a run at which a call is added. */
export const LINGER = 0.1;
/** The first step of the recovery cuts the other nodes off, so a script that has it is not free of faults. */
const HEAL_CORE = "heal-core";

/** The invocations of a history, the nemesis's and the final heals included, that come before event `end`. */
export function scriptOf(history: History, concurrency: number, end: number): ScriptedCall[] {
  const script: ScriptedCall[] = [];
  // The prober sends its own calls again.
  const probes = invocationsOfProbes(history);
  for (const { index, type, time, process, f, key, value } of history.events) {
    if (type !== "invoke" || index >= end || probes.has(index) || (process === NEMESIS && f === UNMET))
      continue;
    // The calls from here on adapt to the run, and a conclusion makes them again.
    if (process === NEMESIS && f === AWAIT_MAJORITY)
      return [...script, { at: time / SECOND, f: CONCLUDE, value: null }];
    script.push({
      at: time / SECOND,
      ...(process === NEMESIS ? {} : { thread: process % concurrency }),
      // Probes write outside the history, so they must follow all other calls.
      f: process === NEMESIS && f === PROBE ? CONCLUDE : f,
      ...(key === undefined ? {} : { key }),
      value,
    });
  }
  return script;
}

/** For each call of a plan's script, the client's operation that it became in a run of the plan, if any. */
export function operationsOf(
  { script = [], concurrency }: Plan,
  history: History,
): (Operation | undefined)[] {
  const became = new Map<ScriptedCall, Operation | undefined>();
  // A thread runs its calls in order. This holds the remaining operations of each thread, the last first.
  const left = Array.from({ length: concurrency }, (): Operation[] => []);
  for (const operation of workloadOperations(history).toReversed())
    left[operation.process % concurrency]?.push(operation);
  for (const call of joined([script]))
    if (call.thread !== undefined) became.set(call, left[call.thread]?.pop());
  return script.map((call) => became.get(call));
}

/** Rewrites a script, of which `history` is a run, so that it does the same with other seeds. */
export function portable(plan: Plan, history: History, hints: ShrinkHints): Plan {
  const valueFor = hints.portable?.(history);
  if (valueFor === undefined || plan.script === undefined) return plan;
  const values = operationsOf(plan, history).map((operation) => operation && valueFor(operation));
  return { ...plan, script: plan.script.map((call, i) => ({ ...call, value: values[i] ?? call.value })) };
}

/**
 * The value as it would be without revision `gone`: in the `named` fields, that revision and all later ones are one
 * less. `name` is the field of the value itself.
 */
export function renumbered(value: Json, named: readonly string[], gone: number, name = ""): Json {
  if (typeof value === "number") return named.includes(name) && value >= gone ? value - 1 : value;
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map((item) => renumbered(item, named, gone));
  return Object.fromEntries(
    Object.entries(value).map(([field, item]) => [field, renumbered(item, named, gone, field)]),
  );
}

/** Calls that only make sense together: one operation, or the start of a fault and its heal. */
export type Unit = readonly ScriptedCall[];

/** The units of a script, by their first call. Their calls, sorted by time, are the script. */
export function unitsOf(script: readonly ScriptedCall[]): {
  readonly faults: Unit[];
  readonly operations: Unit[];
} {
  const faults: ScriptedCall[][] = [];
  const open = new Map<string, ScriptedCall[]>();
  const operations: Unit[] = [];
  for (const call of script) {
    if (call.thread !== undefined) {
      operations.push([call]);
      continue;
    }
    const { verb, fault } = faultCall(call.f);
    const name = spanKey(fault || verb, call.value);
    const span = verb === "heal" ? open.get(name) : undefined;
    if (span !== undefined) {
      span.push(call);
      open.delete(name);
      continue;
    }
    const unit = [call];
    faults.push(unit);
    if (verb === "start") open.set(name, unit);
  }
  return { faults, operations };
}

/** The calls of all units by time; calls of one moment keep the order of the units, but the conclusion comes last. */
export function joined(units: readonly Unit[]): ScriptedCall[] {
  return units.flat().sort((a, b) => a.at - b.at || Number(a.f === CONCLUDE) - Number(b.f === CONCLUDE));
}

/** The plan with a script, in the order of its times, and only the faults that it uses. */
export function scripted(plan: Plan, script: readonly ScriptedCall[]): Plan {
  const used = new Set(script.map(injectedBy));
  return {
    ...(Object.fromEntries(Object.entries(plan).filter(([field]) => factsOf(field).isRecorded)) as Plan),
    script: joined([script]),
    faults: plan.faults.filter((fault) => used.has(fault)),
    duration: Math.ceil(script.reduce((last, { at }) => Math.max(last, at), 0)) + 1,
  };
}

/** The kind of fault that a call injects, if any. */
export function injectedBy({ f, thread }: ScriptedCall): string | undefined {
  const { verb, fault } = faultCall(f);
  if (thread !== undefined) return undefined;
  return verb === "start" ? fault : f === HEAL_CORE ? f : undefined;
}

/** The kinds of faults that were injected in the run of a plan. */
export function injectedIn({ script = [] }: Plan, { faults }: RunResult): string[] {
  const started = faults.filter(({ starts }) => starts > 0).map(({ fault }) => fault);
  return started.length === 0 && script.some(({ f }) => f === HEAL_CORE) ? [HEAL_CORE] : started;
}

/** The nemesis idles in place of these injections and their heals, so the script lasts as long. */
export function withoutInjections(plan: Plan, isLeftOut: (call: ScriptedCall) => boolean): Plan {
  if (plan.script === undefined) return plan;
  const units = unitsOf(plan.script).faults;
  const gone = new Set(units.filter(([call]) => call && injectedBy(call) && isLeftOut(call)).flat());
  const script = plan.script.map((call) => (gone.has(call) ? { at: call.at, f: IDLE, value: null } : call));
  return { ...plan, script };
}
