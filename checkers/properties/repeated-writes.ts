/** Many checkers tell writes apart by their values. A load never repeats one, but a script may. */
import type { Checker } from "../../core/checker.ts";
import { listIn } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { type Functions, formOf } from "../../core/script/functions.ts";
import { inline } from "../../core/script/steps.ts";

const REMEDY = "give each call a value that no other step and no load writes, or none";

/** The checker, but unknown where a repeated value may be the cause of its anomalies. */
export function allowingForRepeats(checker: Checker, functions: Functions): Checker {
  const check: Checker["check"] = (history, budget) => {
    const verdict = checker.check(history, budget);
    const witness = verdict.anomalies.flatMap((anomaly) => anomaly.witness);
    const counts = ({ type, invokeIndex, completeIndex }: Operation): boolean =>
      type !== "fail" || witness.includes(invokeIndex) || witness.includes(completeIndex);
    const [value] =
      [...writersIn(history, functions)].find(([, writers]) => writers.filter(counts).length > 1) ?? [];
    if (value === undefined) return verdict;
    const [what, why] = [`the writes of ${value}`, "they cannot be told apart"];
    if (verdict.validity !== "invalid")
      return { ...verdict, notCompared: [...(verdict.notCompared ?? []), { what, why }] };
    const reason = `${what} cannot be told apart; ${REMEDY}`;
    return { checker: verdict.checker, validity: "unknown", reason, checked: 0, anomalies: [] };
  };
  return { ...checker, check };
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
