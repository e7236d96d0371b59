/**
 * The first stage where runs are costly. Some faults must hit one moment of an operation, and miss that moment once any
 * earlier call is removed. So beside removing calls, this stage aims such a fault anew in scripts of a few calls.
 */
import { faultCall } from "../../../core/history/fault-call.ts";
import { type Fields, fields } from "../../../core/history/fault-spans.ts";
import type { ScriptedCall } from "../../../core/plan.ts";
import { proofOf } from "../../../core/result/failure.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { joined, operationsOf, scripted, type Unit, unitsOf } from "../../../core/script/recorded.ts";
import { pinned } from "./replay.ts";
import { callsOf, type Found, type Shrinking, TOLERABLE } from "./shrinking.ts";
import { sift } from "./sift.ts";

/** The share of the budget after which a run that has not become smaller is scripted as a whole. */
const SIFTED = 0.85;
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

/** `found` has the script of the best run, which need not have been run as a script. */
export async function focus(shrinking: Shrinking, found: Found): Promise<void> {
  const { allowed } = shrinking;
  const tryEach = async (from: Found, scriptsOf: (from: Found) => ScriptedCall[][]): Promise<void> => {
    for (const script of callsOf(from.plan) > TOLERABLE ? scriptsOf(from) : [])
      if (await shrinking.accept(scripted(from.plan, script))) return;
  };
  const first = shrinking.best;
  const latest = (): Found => (shrinking.best === first ? found : shrinking.best);
  await tryEach(found, closeUps);
  shrinking.allowed = allowed - (allowed - shrinking.spent()) * (1 - SIFTED);
  // Where a service needs luck, a better aim helps more than another timing.
  const attempts = found.plan.services === undefined ? undefined : 1;
  await sift(shrinking, { ...latest(), plan: scripted(latest().plan, pinned(latest())) }, attempts);
  shrinking.allowed = allowed;
  shrinking.renewPatience();
  if (shrinking.best === first && first.plan.script === undefined) await shrinking.accept(found.plan);
  await tryEach(latest(), (from) => [...closeUps(from), ...sweep(from)]);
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

/** Scripts of the last fault and the few operations around the moment at which it hit, each aimed in another way. */
function closeUps(found: Found): ScriptedCall[][] {
  const { spans, operations, ending } = partsOf(found);
  const became = operationsOf(found.plan, found.run.history);
  const ends = proofOf(found.run, found.failure).flatMap((op) =>
    became.includes(op) ? op.completeTime : [],
  );
  const span = spans.findLast(([call]) => ends.length === 0 || (call?.at ?? 0) * SECOND <= Math.max(...ends));
  if (span === undefined) return [];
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
