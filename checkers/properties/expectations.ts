/** Compares the results of a script's calls with those that it expects. */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import { EXPECTATIONS, type StepCall, stepCallsIn } from "../../core/history/step-calls.ts";
import type { Plan } from "../../core/plan.ts";
import type { Omission } from "../../core/scope.ts";
import { expectedOf, type Functions, formOf } from "../../core/script/functions.ts";
import { playOf, statedCalls } from "../../core/script/play.ts";
import { operationsOf } from "../../core/script/recorded.ts";
import { inline } from "../../core/script/steps.ts";
import { Findings } from "../findings.ts";

interface Made extends Omit<StepCall, "completion"> {
  readonly operation: Operation;
}

/** Undefined if the plan expects nothing. */
export function expectations(plan: Plan, functions: Functions | undefined): Checker | undefined {
  const expecting = statedCalls(plan).filter((call) => expectedOf(call, functions) !== undefined);
  if (expecting.length === 0) return undefined;
  return {
    name: EXPECTATIONS,
    check(history) {
      const made = madeIn(plan, history);
      const findings = new Findings();
      const notCompared: Omission[] = [];
      let doubt: string | undefined;
      for (const call of expecting) {
        const { position, f } = call;
        const form = formOf(functions, f);
        const stated = expectedOf(call, functions) as Json;
        const expected = (form?.result?.safeParse(stated).data ?? stated) as Json;
        const claim = `script.${position} expects ${inline(expected)}`;
        const own = made.filter(({ step }) => step === position);
        const served = own.filter(({ operation }) => operation.type === "ok");
        const failed = own.find(({ operation }) => operation.type !== "ok")?.operation;
        if (own.length === 0) doubt ??= `${claim}, but the script ended before it`;
        else if (served.length === 0 && !own.every(({ isHeld }) => isHeld))
          doubt ??= `${claim}, but its ${f} got no result (${failed?.error})`;
        // A node that is cut off passes by refusing, but one that does not run has shown nothing.
        else if (served.length === 0 && own.every(({ isUnheard }) => isUnheard))
          doubt ??= `${claim}, but ${failed?.node} was down or paused; heal that node first, or ask another`;
        else if (failed && (call.on !== undefined || served.length === 0))
          notCompared.push({
            what: `the ${f} of script.${position} on ${failed.node}`,
            why: "it got no result",
          });
        for (const { operation } of served) {
          const { output = null, key, node, invokeIndex, completeIndex } = operation;
          const result = form?.resultOf ? form.resultOf(output) : output;
          if (matches(result, expected)) continue;
          const text = `${claim}, but its ${f}${key ? ` of ${key}` : ""} on ${node} returned ${inline(result)}`;
          const isOtherForm = !form?.result && isObject(result) && typeof expected !== "object";
          const excuse = isOtherForm
            ? "so it needs a map in expect"
            : unsureWrite(history, made, operation, functions);
          if (excuse) doubt ??= `${text}, ${excuse}`;
          else
            findings.add(
              "unexpected result",
              "the script's expectation",
              [invokeIndex, completeIndex],
              () => text,
              {
                against: undefined,
                f,
                key,
                step: position,
                result: inline(result),
                expected: inline(expected),
              },
            );
        }
      }
      const verdict = findings.verdict(EXPECTATIONS, expecting.length, "steps", { doubt });
      return notCompared.length > 0 ? { ...verdict, notCompared } : verdict;
    },
  };
}

function madeIn(plan: Plan, history: History): Made[] {
  if (playOf(plan).kind === "calls")
    return operationsOf(plan, history).flatMap((operation, step) =>
      operation ? { step, operation, isHeld: false } : [],
    );
  const completed = new Map(history.client.map((operation) => [operation.completeIndex, operation]));
  return stepCallsIn(history).flatMap(({ completion, ...rest }) => {
    const operation = completed.get(completion);
    return operation ? { ...rest, operation } : [];
  });
}

/** Names a write that lets a correct system give another result: one that is no step, has no sure order, or has not succeeded. */
function unsureWrite(
  history: History,
  made: readonly Made[],
  read: Operation,
  functions: Functions | undefined,
): string | undefined {
  const stated = new Map(made.map((each) => [each.operation, each]));
  const succeeded = new Set(made.flatMap(({ step, operation }) => (operation.type === "ok" ? step : [])));
  const writes = history.client.filter(
    (each) =>
      each !== read &&
      // An operation without a key may touch any key.
      (each.key === read.key || each.key === undefined || read.key === undefined) &&
      each.invokeIndex < read.completeIndex &&
      !formOf(functions, each.f)?.isRead,
  );
  /** Of the successful writes so far, the one that completed last. */
  let last = { step: -1, completeIndex: -1 };
  for (const write of writes) {
    const { f, type, invokeIndex, completeIndex, error } = write;
    const { step, isHeld } = stated.get(write) ?? {};
    if (
      type === "fail" &&
      (step === undefined || isHeld || succeeded.has(step) || invokeIndex > read.invokeIndex)
    )
      continue;
    if (step === undefined) return `after the load, or a wait for a leader or a write, had also called ${f}`;
    if (type !== "fail" && completeIndex > read.invokeIndex)
      return `while script.${step} ran at the same time`;
    if (type !== "ok") return `after script.${step} had not succeeded (${error})`;
    if (last.step !== step && last.completeIndex > invokeIndex)
      return `after script.${last.step} and script.${step} ran at the same time`;
    if (completeIndex > last.completeIndex) last = { step, completeIndex };
  }
  return undefined;
}

/** An expected map need not name all fields, but an empty map expects none. A field that is missing counts as null. */
function matches(result: Json | undefined, expected: Json): boolean {
  if (Array.isArray(expected))
    return (
      Array.isArray(result) &&
      result.length === expected.length &&
      expected.every((each, i) => matches(result[i], each))
    );
  if (!isObject(expected)) return result === expected;
  if (!isObject(result)) return false;
  const fields = Object.entries(expected);
  if (fields.length === 0) return Object.keys(result).length === 0;
  return fields.every(([field, each]) => matches(Object.hasOwn(result, field) ? result[field] : null, each));
}
