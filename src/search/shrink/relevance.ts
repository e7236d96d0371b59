/**
 * Estimates how likely a failure is to need each part of its script. A failure needs only a few calls of each kind, and
 * mostly those near its witness. So the one request that hung is a better suspect than any of a hundred that succeeded.
 * The estimates decide only the order of the shrinker's runs.
 */
import { fields } from "../../../core/history/fault-spans.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Operation } from "../../../core/history/history.ts";
import { IDLE, type Json } from "../../../core/history/op.ts";
import { CONCLUDE, type ScriptedCall } from "../../../core/plan.ts";
import { isSeen, proofOf } from "../../../core/result/failure.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { operationsOf, type Unit, unitsOf } from "../../../core/script/recorded.ts";
import { spansOf } from "./replay.ts";
import type { Found } from "./shrinking.ts";

/**
 * How many calls of one kind a failure is expected to need. A `related` operation shares a value with the witness, and a
 * `racing` operation overlaps an operation of the witness.
 */
const EXPECTED = { witness: 3, fault: 1, related: 0.6, racing: 0.4, sameKey: 0.3, otherKey: 0.05 };
/** The factor for a call that has probably changed nothing, such as a read or a refused request. */
const INERT = 0.1;
/** The nearness of a call between two operations of the witness is at least this, and one after the witness has this. */
const NEARNESS = { between: 0.2, after: 0.001 };
/** The distance from the witness at which the nearness has fallen to a quarter, in seconds. */
const REACH = 2;
const MOST_LIKELY = 0.9;

/** The probability of each unit that can be removed. */
export function relevanceOf(found: Found): Map<Unit, number> {
  const { plan, run, failure } = found;
  const { script = [] } = plan;
  const became = new Map(operationsOf(plan, run.history).map((op, i) => [script[i], op]));
  const [proof, spans] = [proofOf(run, failure), spansOf(found)];
  const end = script.at(-1)?.at ?? 0;
  const moments = proof.flatMap((op) => [op.invokeTime, op.type === "ok" ? op.completeTime : op.invokeTime]);
  const times = [...moments.map((time) => Math.min(end, time / SECOND)), ...(proof.length < 2 ? [end] : [])];
  const values = new Set(proof.flatMap(({ input }) => leavesOf(input)));
  const result = proof.at(-1)?.output ?? null;
  const tieOf = (op: Operation): keyof typeof EXPECTED => {
    if (proof.includes(op)) return "witness";
    if (result !== null && leavesOf(op.input).includes(result)) return "related";
    if (proof.some((own) => own.invokeTime <= op.completeTime && op.invokeTime <= own.completeTime))
      return "racing";
    if (proof.every(({ key }) => key !== undefined && key !== op.key)) return "otherKey";
    return leavesOf(op.input).some((value) => values.has(value)) ? "related" : "sameKey";
  };
  const { faults, operations } = unitsOf(script.filter(({ f }) => f !== IDLE && f !== CONCLUDE));
  const parts = [...faults, ...operations].map((unit) => {
    const call = unit[0] as ScriptedCall;
    const [op, span] = [became.get(call), spans.get(call)];
    const tie = op ? tieOf(op) : "fault";
    if (tie === "witness") return { unit, kind: tie, expected: EXPECTED[tie], nearness: 1 };
    const isLoneRead = call.f === "read" && tie !== "racing";
    const isInert = op ? op.type === "fail" || isLoneRead : span?.refused !== undefined;
    const until = op?.completeTime ?? span?.until ?? 0;
    return {
      unit,
      kind: [tie, call.f, isInert, op?.type ?? fields(span?.did ?? null).outcome].join(),
      expected: EXPECTED[tie] * (isInert ? INERT : 1),
      nearness: nearnessOf(call.at, Number.isFinite(until) ? until / SECOND : call.at, times),
    };
  });
  const relevance = new Map<Unit, number>();
  for (const alike of groupBy(parts, ({ kind }) => kind).values()) {
    const total = alike.reduce((sum, { nearness }) => sum + nearness, NEARNESS.between);
    for (const { unit, expected, nearness } of alike)
      relevance.set(unit, Math.min(MOST_LIKELY, (expected * nearness) / total));
  }
  return relevance;
}

/** It is 1 for a call that lasts over one of the witness's `times`. */
function nearnessOf(from: number, until: number, times: readonly number[]): number {
  if (from > Math.max(...times)) return NEARNESS.after;
  const distance = Math.min(...times.map((time) => Math.max(0, from - time, time - Math.max(from, until))));
  const linear = REACH / (REACH + distance);
  return Math.max(linear * linear, from > Math.min(...times) ? NEARNESS.between : 0);
}

function leavesOf(value: Json): Json[] {
  return typeof value === "object" ? Object.values(value ?? {}).flatMap(leavesOf) : [value];
}

/** The calls that prove an anomaly which clients saw. */
export function provingCalls({ plan, run, failure }: Found): ScriptedCall[] {
  const proof = new Set<Operation | undefined>(isSeen(failure.checker) ? proofOf(run, failure) : []);
  const operations = operationsOf(plan, run.history);
  return (plan.script ?? []).filter((_, i) => proof.has(operations[i]));
}

/** Whether the script has operations besides those that prove its anomaly. */
export function exceedsProof(found: Found): boolean {
  const [proof, { script = [] }] = [provingCalls(found), found.plan];
  return proof.length > 0 && script.some((call) => call.thread !== undefined && !proof.includes(call));
}
