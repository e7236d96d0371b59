/** Compares the results of a script's calls with those that it expects. */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import { EXPECTATIONS, stepCallsIn } from "../../core/history/step-calls.ts";
import type { Plan } from "../../core/plan.ts";
import type { Omission } from "../../core/scope.ts";
import { expectedOf, type Functions, formOf } from "../../core/script/functions.ts";
import { playOf, statedCalls } from "../../core/script/play.ts";
import { inline } from "../../core/script/steps.ts";
import { operationsOf } from "../../core/shrink/script.ts";
import { Findings } from "../findings.ts";

interface Made {
  readonly step: number;
  readonly operation: Operation;
  readonly isHeld: boolean;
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
            : unsureWrite(made, operation, functions);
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

/** Names a write that lets a correct system give another result: one that overlaps the read, or fails although it counts. */
function unsureWrite(
  made: readonly Made[],
  read: Operation,
  functions: Functions | undefined,
): string | undefined {
  const hasSucceeded = (step: number): boolean =>
    made.some((each) => each.step === step && each.operation.type === "ok");
  for (const { step, isHeld, operation } of made) {
    const { f, type, key, invokeIndex, completeIndex, error } = operation;
    if (
      operation === read ||
      key !== read.key ||
      invokeIndex > read.completeIndex ||
      formOf(functions, f)?.isRead
    )
      continue;
    const isEarlier = invokeIndex < read.invokeIndex;
    if (isHeld && isEarlier && type !== "ok") continue;
    if (type !== "fail" && completeIndex > read.invokeIndex)
      return `while script.${step} ran at the same time`;
    if (isEarlier && type !== "ok" && (type !== "fail" || !hasSucceeded(step)))
      return `after script.${step} had not succeeded (${error})`;
  }
  return undefined;
}

/** An expected map need not name all fields. */
function matches(result: Json | undefined, expected: Json): boolean {
  if (Array.isArray(expected))
    return (
      Array.isArray(result) &&
      result.length === expected.length &&
      expected.every((each, i) => matches(result[i], each))
    );
  if (!isObject(expected)) return result === expected;
  return isObject(result) && Object.entries(expected).every(([field, each]) => matches(result[field], each));
}
