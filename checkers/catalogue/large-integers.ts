/** Integers above 2^53, which histories hold as texts, for a checker that only compares numbers. */
import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { withColumns } from "./dialects.ts";

/** Each integer from this one on is replaced by this integer plus its rank. */
const LARGE = 1e15;
const DIGITS = /^[1-9]\d{15,}$/;
const RANKS = /\b1\d{15}\b/g;

/** The checker sees smaller integers in the same order, and its findings show the recorded ones. */
export function withLargeIntegers(checker: Checker): Checker {
  const ranking = <Result>(history: History, use: (ranked: History) => Result): Result => {
    const { values, input, output } = history.columns;
    const found = new Set<string>();
    for (const code of new Set([...input, ...output]))
      mapped(values.decode(code), (leaf) => DIGITS.test(String(leaf)) && found.add(String(leaf)));
    if ([...found].every((digits) => Number.isSafeInteger(Number(digits)))) return use(history);
    const sorted = [...found].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
    const ranks = new Map(sorted.map((digits, rank) => [digits, LARGE + rank]));
    const ranked = (code: number): number =>
      values.encode(mapped(values.decode(code), (leaf) => ranks.get(String(leaf)) ?? leaf) as Json);
    const result = use(withColumns(history, { input: input.map(ranked), output: output.map(ranked) }));
    const recorded = (rank: unknown): unknown => sorted[Number(rank) - LARGE] ?? rank;
    return mapped(result, (leaf) =>
      typeof leaf === "string" ? leaf.replace(RANKS, (rank) => String(recorded(rank))) : recorded(leaf),
    ) as Result;
  };
  return {
    name: checker.name,
    check: (history, budget) => ranking(history, (ranked) => checker.check(ranked, budget)),
    linearizations: (history) => ranking(history, (ranked) => checker.linearizations?.(ranked) ?? []),
  };
}

function mapped(value: unknown, change: (leaf: unknown) => unknown): unknown {
  if (typeof value !== "object" || value === null) return change(value);
  if (Array.isArray(value)) return value.map((item) => mapped(item, change));
  return Object.fromEntries(Object.entries(value).map(([field, item]) => [field, mapped(item, change)]));
}
