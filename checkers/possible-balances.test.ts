import { expect, it } from "vitest";
import { parseHistory } from "../core/history/notation.ts";
import { PossibleBalances } from "./possible-balances.ts";
import type { BankSignature } from "./transactions/bank.ts";

/** A positive amount goes to the account `a`, which opens with 100 of 200. Each transfer is two events. */
function after(...transfers: readonly (readonly [amount: number, end: string])[]): PossibleBalances {
  const lines = transfers.map(([amount, end], i) => {
    const [from, to] = amount > 0 ? ["b", "a"] : ["a", "b"];
    const value = JSON.stringify({ from, to, amount: Math.abs(amount) });
    return `${i} invoke transfer ${value}\n${i} ${end} transfer ${end === "ok" ? "null" : `${value} ! error`}`;
  });
  return new PossibleBalances(
    parseHistory<BankSignature>(lines.join("\n")).byFunction("transfer"),
    () => 100,
    200,
  );
}

const at = (index: number) => ({ invokeIndex: index, completeIndex: index });
const allowed = (possible: PossibleBalances, index: number): number[] =>
  Array.from({ length: 401 }, (_, i) => i - 200).filter((each) => possible.allows("a", at(index), each));

it("allows any subset of the transfers that have begun and can have taken effect", () => {
  const possible = after([-7, "ok"], [2, "info"], [-1, "fail"], [-201, "info"], [20, "ok"]);
  expect(allowed(possible, 10)).toEqual([93, 95, 100, 102, 113, 115, 120, 122]);
  expect(allowed(possible, 8)).toEqual([93, 95, 100, 102]);
});

it("does not allow an earlier read the balance of a later one", () => {
  const possible = after([-7, "ok"]);
  expect([2, 0].map((index) => possible.allows("a", at(index), 93))).toEqual([true, false]);
});

it("keeps the least and the greatest balance after many transfers", () => {
  const all = allowed(after(...Array.from({ length: 40 }, (_, i) => [i % 2 ? 2 : -1, "ok"] as const)), 80);
  expect([all[0], all.at(-1), all.length]).toEqual([80, 140, 61]);
});

it("lets a stale account lack every credit, and a fresh one only those that were not acknowledged", () => {
  const possible = after([-7, "info"], [5, "ok"], [3, "info"], [-1, "fail"], [20, "ok"]);
  expect([possible.least("a", at(9)), possible.leastIfFresh("a", at(9))]).toEqual([93, 98]);
});
