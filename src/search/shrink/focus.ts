/**
 * A first stage where runs are costly: most failures need one fault, and the operations that it hits. The run up to a
 * given time repeats exactly, so a bisection finds the last fault that is needed. That fault is then tried alone.
 */
import { faultCall } from "../../../core/history/fault-call.ts";
import { type Fields, fields } from "../../../core/history/fault-spans.ts";
import type { ScriptedCall } from "../../../core/plan.ts";
import { proofOf } from "../../../core/result/failure.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { joined, operationsOf, scripted, type Unit, unitsOf } from "../../../core/script/recorded.ts";
import { ddmin } from "./ddmin.ts";
import { callsOf, type Found, SEEDS, type Shrinking, TOLERABLE } from "./shrinking.ts";

/** Seconds before and after the span of a fault from which operations are kept. */
const NEAR = 0.5;
/** How many operations are kept on each side of the moment at which a fault hit. */
const CLOSEST = 2;
/** With fewer operations before it, a fault that counts requests or calls has to hit an earlier one. */
const EARLY_HITS = [1, 2, 3, 4];

/** How many moments of an operation a fault is aimed at. */
const SWEPT = 31;

interface Parts {
  readonly spans: readonly Unit[];
  readonly operations: readonly ScriptedCall[];
  /** The calls that show the failure: the recovery, and the operations of the witness. */
  readonly ending: readonly ScriptedCall[];
}

/**
 * Tries a few small scripts before any long one: the witness with the operations that overlap it, and close-ups of the
 * last fault before it. `found` has the script of a run that was not scripted. Returns whether one fails.
 */
export async function guess(shrinking: Shrinking, found: Found): Promise<boolean> {
  if (callsOf(found.plan) <= TOLERABLE) return false;
  const { plan, run, failure } = found;
  const { spans, operations, ending } = partsOf(found);
  const became = operationsOf(plan, run.history);
  const proof = proofOf(run, failure).filter((op) => became.includes(op));
  const overlapping = (plan.script ?? []).filter((call, i) => {
    const { invokeTime = Infinity, completeTime = 0 } = became[i] ?? {};
    return (
      operations.includes(call) &&
      proof.some((op) => op.invokeTime <= completeTime && invokeTime <= op.completeTime)
    );
  });
  const end = proof.length === 0 ? Infinity : Math.max(...proof.map(({ completeTime }) => completeTime));
  const last = spans.findLast(([start]) => (start?.at ?? 0) * SECOND <= end);
  const race = proof.length === 0 ? [] : [joined([overlapping.slice(-TOLERABLE), ending])];
  for (const script of [...(last ? closeUps(found, last) : []), ...race])
    if (await shrinking.accept(scripted(plan, script))) return true;
  return false;
}

export async function focus(shrinking: Shrinking): Promise<void> {
  if (callsOf(shrinking.plan) <= TOLERABLE) return;
  await dropLaterOperations(shrinking);
  await dropLaterFaults(shrinking);
  const { spans, operations, ending } = partsOf(shrinking.best);
  const last = spans.at(-1);
  if (last === undefined) return;
  for (const script of closeUps(shrinking.best, last)) if (await shrinking.acceptSeeds(script, 1)) return;
  const fails = (kept: readonly Unit[], seeds = 1): Promise<boolean> => {
    const hit = operations.filter(({ at }) => kept.some((span) => isNear(at, span)));
    return shrinking.acceptSeeds(joined([...kept, hit, ending]), seeds);
  };
  // A fault that is not aimed hits the right moment with some seeds only.
  if (await fails([last], SEEDS)) return;
  const swept = sweep(shrinking.best);
  for (const script of swept) if (await shrinking.acceptSeeds(script, 1)) return;
  if (swept.length > 0) shrinking.renewPatience();
  // A race needs operations far from any fault. If all spans together do not fail, no subset is worth a run.
  if (spans.length > 1 && (await fails(spans, 2))) await ddmin(spans, fails);
}

function partsOf({ plan, run, failure }: Found): Parts {
  const { script = [] } = plan;
  const { faults } = unitsOf(script);
  const spans = faults.filter(([call]) => faultCall(call?.f ?? "").verb === "start");
  const proof = new Set(proofOf(run, failure).map(({ invokeIndex }) => invokeIndex));
  const became = operationsOf(plan, run.history);
  const witness = script.filter((_, i) => proof.has(became[i]?.invokeIndex ?? -1));
  const operations = script.filter((call) => call.thread !== undefined && !witness.includes(call));
  return { spans, operations, ending: joined([...faults.filter((unit) => !spans.includes(unit)), witness]) };
}

/** Takes out the operations after the last one of the witness. They are there if the final reads show the failure. */
async function dropLaterOperations(shrinking: Shrinking): Promise<void> {
  const { spans, operations, ending } = partsOf(shrinking.best);
  const last = ending.findLast(({ thread }) => thread !== undefined);
  const earlier = operations.filter(({ at }) => last === undefined || at <= last.at);
  if (earlier.length < operations.length) await shrinking.acceptSeeds(joined([...spans, earlier, ending]), 1);
}

/** Takes out the faults after the last one that is needed, and the operations after its span. */
async function dropLaterFaults(shrinking: Shrinking): Promise<void> {
  const { spans, operations, ending } = partsOf(shrinking.best);
  let passes = 0;
  let fails = spans.length;
  while (fails - passes > 1) {
    const middle = (passes + fails) >> 1;
    const kept = spans.slice(0, middle);
    const until = Math.max(...kept.map(endOf));
    const earlier = operations.filter(({ at }) => at <= until);
    if (await shrinking.acceptSeeds(joined([...kept, earlier, ending]), 1)) fails = middle;
    else passes = middle;
  }
}

/** Scripts of one fault and the few operations around the moment at which it hit, each aimed in another way. */
function closeUps(found: Found, span: Unit): ScriptedCall[][] {
  const { operations, ending } = partsOf(found);
  const [start, ...heal] = span as [ScriptedCall, ...ScriptedCall[]];
  const outcome = outcomeOf(found, start);
  const before = operations.filter(({ at }) => at <= outcome.at).slice(-CLOSEST);
  const after = operations.filter(({ at }) => at > outcome.at).slice(0, CLOSEST);
  return aimsOf(fields(start.value), outcome.evidence).map((value) =>
    joined([before, [{ ...start, value }, ...heal], after, ending]),
  );
}

/**
 * A fault may have to hit one moment of an operation, such as that between the debit and the credit of a transfer.
 * Removing any earlier call then changes the timing, so that no call seems removable. These scripts have only the fault
 * and the witness, and move the operation that the fault has hit in ever finer steps, until the fault hits that moment.
 */
function sweep(found: Found): ScriptedCall[][] {
  const { plan, run } = found;
  const { spans, ending } = partsOf(found);
  const became = operationsOf(plan, run.history);
  const calls = ending.filter(({ thread }) => thread !== undefined).slice(0, -1);
  for (const call of calls.toReversed()) {
    const { f, invokeTime = 0, completeTime = 0 } = became[plan.script?.indexOf(call) ?? -1] ?? {};
    const momentOf = ([start]: Unit): number => outcomeOf(found, start as ScriptedCall).at;
    const during = spans.filter(
      (span) => momentOf(span) * SECOND <= completeTime && invokeTime <= (span[1]?.at ?? Infinity) * SECOND,
    );
    const hitting = during.find((span) => momentOf(span) * SECOND >= invokeTime);
    const span = hitting ?? during.at(-1);
    const latencies = run.history.client.flatMap((op) =>
      op.f === f && op.type === "ok" ? (op.completeTime - op.invokeTime) / SECOND : [],
    );
    // Under faults, most operations have also waited for others.
    const usual = latencies.sort((a, b) => a - b)[latencies.length >> 3];
    if (span === undefined || usual === undefined) continue;
    // An operation that began during the fault has met some later moment of it, such as the end of a migration.
    const latest = hitting ? momentOf(span) : call.at + usual;
    // The call that shows the failure has to follow the moved one.
    const last = ending.findLast(({ thread }) => thread !== undefined);
    const shown = (became[plan.script?.indexOf(last ?? call) ?? -1]?.completeTime ?? 0) / SECOND;
    const others = ending.flatMap((each) =>
      each === call
        ? []
        : each === last && each.at <= latest
          ? { ...each, at: Math.max(shown, latest + usual) }
          : each,
    );
    return Array.from({ length: SWEPT }, (_, i) => {
      const at = Math.max(0, latest - 2 * usual * fractionAt(i + 1));
      return joined([span, [{ ...call, at }], others]);
    });
  }
  return [];
}

/** 1/2, 1/4, 3/4, 1/8, …: the van der Corput sequence. */
function fractionAt(position: number): number {
  return position === 0 ? 0 : ((position & 1) + fractionAt(position >> 1)) / 2;
}

/** When the start of a fault completed, in seconds, and what it reported. */
function outcomeOf(
  { plan, run }: Found,
  start: ScriptedCall,
): { readonly at: number; readonly evidence: Fields } {
  const position = (plan.script ?? []).filter(({ thread }) => thread === undefined).indexOf(start);
  const completion = run.history.nemesis.filter(({ type }) => type !== "invoke")[position];
  if (completion === undefined) return { at: start.at, evidence: {} };
  return { at: completion.time / SECOND, evidence: fields(completion.value) };
}

function aimsOf(value: Fields, { afterSystemCall }: Fields): readonly Fields[] {
  const { name, target, node } = fields(afterSystemCall ?? null);
  const named = node && name && target !== undefined && { target: node, afterSystemCall: { name, target } };
  if (!named && value.nth === undefined) return [value];
  return EARLY_HITS.map((nth) => ({ ...value, ...named, nth: [nth] }));
}

function endOf([, heal]: Unit): number {
  return (heal?.at ?? Infinity) + NEAR;
}

function isNear(at: number, span: Unit): boolean {
  return at >= (span[0]?.at ?? 0) - NEAR && at <= endOf(span);
}
