/** The last stage of shrinking: makes a small script easy to read, with plainer calls, triggers and round times. */
import type { Moment } from "../../../core/fault.ts";
import { faultCall } from "../../../core/history/fault-call.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import { IDLE, type Nanos } from "../../../core/history/op.ts";
import type { ScriptedCall } from "../../../core/plan.ts";
import { hasSymptom, isSeen, shows } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { LINGER, operationsOf, scripted } from "../../../core/script/recorded.ts";
import { isRandom, makeConcrete } from "./concrete.ts";
import { focus } from "./focus.ts";
import { keepingCause, ownOptions } from "./own-options.ts";
import { reduce, toScript } from "./reduce.ts";
import { exceedsProof } from "./relevance.ts";
import { callsOf, SEEDS, type Shrinking, THINNED, TOLERABLE } from "./shrinking.ts";

/** After this share of the whole budget, times are no longer rounded. */
const SETTLED = 0.98;
/** A script with a random fault gets only this share: whether it fails without a call is mostly luck. */
const WHILE_RANDOM = 0.4;
/** A fault that waits for an event starts waiting at most this long before it. */
const WAIT: Nanos = 200 * MILLISECOND;
/** Times are rounded to these, in seconds, the coarsest that still fails. */
const ROUNDING = [0.1, 0.01, 0.001];

/**
 * Simplifies a script as far as possible. An anomaly that clients saw is kept, unless the original run had none and
 * the script is still long. The script is one that the user has `given`, one that earlier stages have `reduced`, or else `raw`.
 */
export async function minimize(
  shrinking: Shrinking,
  state: "given" | "reduced" | "raw",
  allowed = THINNED,
): Promise<void> {
  shrinking.allowed = allowed;
  if (shrinking.plan.script === undefined) await toScript(shrinking);
  shrinking.needsSymptom =
    hasSymptom(shrinking.best.run.result) && (state === "given" || callsOf(shrinking.plan) <= TOLERABLE);
  if (shrinking.options.costly === true && state === "given") await focus(shrinking, shrinking.best);
  if (isRandom(shrinking.best)) {
    await reduce(shrinking, WHILE_RANDOM);
    shrinking.allowed = allowed;
    await makeConcrete(shrinking);
  }
  await reduce(shrinking, allowed, state === "reduced" ? "own" : "many");
  await idleToEnd(shrinking);
  while (await substitute(shrinking)) await reduce(shrinking, allowed, "own");
  shrinking.isCutShort = shrinking.isOver;
}

/** Gives a script that stays at fixed times its triggers and round times. */
export async function finish(shrinking: Shrinking): Promise<void> {
  shrinking.allowed = THINNED;
  await thinHeals(shrinking);
  shrinking.allowed = SETTLED;
  await trigger(shrinking);
  await settle(shrinking);
  // Each run of services boots them all, and new times seldom make a call unnecessary.
  if (shrinking.plan.services === undefined)
    await reduce(shrinking, SETTLED, exceedsProof(shrinking.best) ? "many" : "own");
  await untangle(shrinking);
  await resetOptions(shrinking);
}

/**
 * Resets options to their defaults. This comes last, and keeps script and seed: a default may be weaker than what was
 * tested, so a search with it would find failures that the tested system does not have.
 */
async function resetOptions(shrinking: Shrinking): Promise<void> {
  shrinking.allowed = 1;
  const { branches, ...unbranched } = shrinking.plan;
  if (branches !== undefined) await shrinking.accept(unbranched);
  await keepingCause(shrinking, async () => {
    for (const name of ownOptions(shrinking))
      await shrinking.accept(shrinking.space.reset(shrinking.plan, [name]));
  });
}

/** A script ends with its last call. This removes the calls that only make it last until the failure. */
async function idleToEnd(shrinking: Shrinking): Promise<void> {
  const { plan, run, failure } = shrinking.best;
  const { script = [] } = plan;
  if ([undefined, IDLE].includes(script.at(-1)?.f) || isSeen(failure.checker)) return;
  const idle = { at: run.history.end / SECOND + LINGER, f: IDLE, value: null };
  if (await shrinking.acceptSeeds([...script, idle], 1)) await reduce(shrinking, shrinking.allowed);
}

/**
 * Replaces one call by a simpler function, in its place or after all others, and returns whether it did. One bug has
 * many symptoms, and a read that misses a write is easier to follow than two inconsistent revisions. So the symptom may
 * change, as long as its name need not stay, clients see one,
 * and the run keeps a signature of the original, such as the broken invariant.
 */
async function substitute(shrinking: Shrinking): Promise<boolean> {
  const { plan, run, failure } = shrinking.best;
  const { script = [] } = plan;
  if (script.length > TOLERABLE) return false;
  const last = run.history.end / SECOND + LINGER;
  for (const [i, call] of [...script.entries()].reverse())
    for (const standIn of call.thread === undefined ? [] : (shrinking.hints.standIns?.(call) ?? []))
      for (const at of [call.at, last]) {
        const plainer = scripted(plan, script.with(i, { ...call, ...standIn, at }));
        const found = await shrinking.fail(plainer, shrinking.needsSymptom ? shrinking.all : [failure]);
        if (found === undefined || !(shrinking.needsSymptom || shows(found.run.result, failure))) continue;
        shrinking.take(found);
        shrinking.failures = [found.failure];
        return true;
      }
  return false;
}

/**
 * Removes the heals that do not matter, so that those faults last until the end of the run. A heal stays if its fault
 * starts again: that would heal it too, where a reader cannot see it.
 */
async function thinHeals(shrinking: Shrinking): Promise<void> {
  const { script = [] } = shrinking.plan;
  for (const [i, call] of script.entries()) {
    const { verb, fault } = faultCall(call.f);
    const isLast = verb === "heal" && script.slice(i).every(({ f }) => f !== `start-${fault}`);
    if (call.thread === undefined && (isLast || call.f === IDLE))
      await shrinking.acceptSeeds(
        (shrinking.plan.script ?? []).filter((other) => other !== call),
        1,
      );
  }
}

/**
 * Lets faults wait for the node's preceding event instead of a time. That explains why they start when they do, and
 * still works when the rest of the run changes.
 */
async function trigger(shrinking: Shrinking): Promise<void> {
  for (const i of (shrinking.plan.script ?? []).keys()) {
    const script = shrinking.plan.script ?? [];
    const call = script[i] as ScriptedCall;
    const given = fields(call.value);
    if (faultCall(call.f).verb !== "start" || given.after !== undefined) continue;
    const moment = momentBefore(shrinking.best.run, call.at, shrinking.space.hints.moments ?? []);
    if (moment === undefined) continue;
    const { at, ...after } = moment;
    const value = { ...given, after };
    await shrinking.accept(scripted(shrinking.plan, script.with(i, { ...call, at, value })));
  }
}

/** Closes gaps in which nothing is called, then rounds the times. */
async function settle(shrinking: Shrinking): Promise<void> {
  for (let i = 0; i < (shrinking.plan.script?.length ?? 0); i++) {
    const script = shrinking.plan.script ?? [];
    const gap = (script[i]?.at ?? 0) - (script[i - 1]?.at ?? 0);
    for (const share of [1, 0.75, 0.5, 0.25]) {
      if (gap * share < 0.1) break;
      const moved = script.map((call, j) => (j < i ? call : { ...call, at: call.at - gap * share }));
      if (await shrinking.acceptSeeds(moved, 1)) break;
    }
  }
  for (const step of ROUNDING) {
    const rounded = (shrinking.plan.script ?? []).map((call) => ({ ...call, at: roundTo(call.at, step) }));
    if (await shrinking.acceptSeeds(rounded, SEEDS)) break;
  }
}

/** Makes each operation wait for the previous one, if the run still fails. Any remaining overlap is part of the failure. */
async function untangle(shrinking: Shrinking): Promise<void> {
  for (let i = 1; i < (shrinking.plan.script?.length ?? 0) && !shrinking.isOver; i++) {
    const { script = [] } = shrinking.plan;
    const operations = operationsOf(shrinking.plan, shrinking.best.run.history);
    const free = Math.max(...operations.slice(0, i).map((op) => (op?.type === "ok" ? op.completeTime : 0)));
    if ((operations[i]?.invokeTime ?? free) >= free) continue;
    const wait = (free + MILLISECOND) / SECOND - (script[i] as ScriptedCall).at;
    await shrinking.acceptSeeds(
      script.map((call, j) => (j < i ? call : { ...call, at: roundTo(call.at + wait, 0.001) })),
      1,
    );
  }
}

/** The last event of a node before second `at` of the history, and a time at which to start waiting for it. */
function momentBefore(
  { trace, result }: Run,
  at: number,
  kinds: readonly string[],
): ({ readonly at: number } & Moment) | undefined {
  const begun = trace.findIndex(({ kind }) => kind === "phase-load");
  const origin = (trace[begun]?.time ?? 0) - (result.phases.load ?? 0);
  const heard = trace
    .slice(begun + 1)
    .filter(({ kind, time }) => kinds.includes(kind) && time < origin + at * SECOND);
  const last = heard.pop();
  if (last === undefined) return undefined;
  const { kind: event, node } = last;
  const before = heard.findLast((other) => other.kind === event && other.node === node) ?? trace[begun];
  const wait = Math.min(WAIT, (last.time - (before?.time ?? 0)) / 2);
  return { at: (last.time - origin - wait) / SECOND, event, node };
}

function roundTo(value: number, step: number): number {
  const steps = Math.round(1 / step);
  return Math.round(value * steps) / steps;
}
