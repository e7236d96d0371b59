/** Many checkers tell writes apart by their values. A load never repeats one, but a script or another tool may. */
import { type Checker, type Divisible, isDivisible, type Verdict } from "../../core/checker.ts";
import { listIn } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { type Functions, formOf } from "../../core/script/functions.ts";
import { inline } from "../../core/script/steps.ts";

const REMEDIES = {
  script: "give each call a value that no other step and no load writes, or none",
  file: "give each write a value of its own, or check the history with a --model",
};

/** The checker, but unknown where a repeated value may be the cause of its anomalies. */
export function allowingForRepeats(checker: Checker, functions: Functions, isScript: boolean): Checker {
  const allowing = (history: History, verdict: Verdict): Verdict => {
    const witness = verdict.anomalies.flatMap((anomaly) => anomaly.witness);
    const counts = ({ type, invokeIndex, completeIndex }: Operation): boolean =>
      type !== "fail" || witness.includes(invokeIndex) || witness.includes(completeIndex);
    const [value] =
      [...writersIn(history, functions)].find(([, writers]) => writers.filter(counts).length > 1) ?? [];
    if (value === undefined) return verdict;
    const [what, why] = [`the writes of ${value}`, "they cannot be told apart"];
    if (verdict.validity !== "invalid")
      return { ...verdict, notCompared: [...(verdict.notCompared ?? []), { what, why }] };
    const reason = `${what} cannot be told apart; ${REMEDIES[isScript ? "script" : "file"]}`;
    return { checker: verdict.checker, validity: "unknown", reason, checked: 0, anomalies: [] };
  };
  const check: Checker["check"] = (history, budget) => allowing(history, checker.check(history, budget));
  if (!isDivisible(checker)) return { ...checker, check };
  const begin: Divisible["begin"] = (history, patience) => {
    const partial = checker.begin(history, patience);
    return {
      size: partial.size,
      open: partial.open,
      settle: (object, settlement) => partial.settle(object, settlement),
      verdict: (budget) => allowing(history, partial.verdict(budget)),
    };
  };
  return { ...checker, check, begin } as Divisible;
}

/** By what they write that has to be unique. */
export function writersIn(history: History, functions: Functions): Map<string, Operation[]> {
  const writers = new Map<string, Operation[]>();
  for (const operation of history.client) {
    const { f, input, key } = operation;
    for (const value of formOf(functions, f)?.unique?.(input, key) ?? [])
      listIn(writers, inline(value)).push(operation);
  }
  return writers;
}
