import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { storyOfHistory } from "../../reports/explain/story.ts";
import { type BankSignature, bankChecker } from "./bank.ts";

const accounts = ["a0", "a1", "a2", "a3", "a4", "a5", "a6", "a7"];
const checker = bankChecker({ accounts, total: 800, balance: 100 });

type Call = readonly [f: string, input: Json, type: "ok" | "info", output?: Json];
const transfer = (from: string, to: string, type: "ok" | "info" = "ok"): Call => [
  "transfer",
  { from, to, amount: 3 },
  type,
];
const read = (changed: object): Call => [
  "read",
  null,
  "ok",
  { ...Object.fromEntries(accounts.map((name) => [name, 100])), ...changed },
];

function storyOf(...calls: Call[]) {
  const events = calls.flatMap(([f, value, type, output = null], process) => [
    { process, type: "invoke", f, value },
    { process, type, f, ...(type === "ok" ? { value: output } : { value, error: "lost" }) },
  ]);
  const history = new History(events.map((event, index) => ({ ...event, index, time: index }) as Op));
  return storyOfHistory(history, [
    checker.check(history as unknown as History<BankSignature>, new Budget(0)),
  ]);
}

it("names the transfer of which a read shows one half, among others of the same amount", () => {
  const story = storyOf(
    transfer("a0", "a1"),
    read({ a0: 97, a1: 103 }),
    transfer("a6", "a7", "info"),
    transfer("a2", "a3", "info"),
    transfer("a1", "a2"),
    read({ a0: 97, a2: 103, a6: 97 }),
  );
  expect(story?.headline).toContain("the transfer of 3 from a6 to a7 were torn: only its debit shows");
  expect(story?.steps.at(-1)?.text).toMatch(/a6 97, a7 100.*…/);
});

it("names a lost debit, and no transfer if none fits", () => {
  expect(storyOf(transfer("a0", "a1"), read({ a1: 103 }))?.headline).toContain("only its credit");
  expect(storyOf(transfer("a0", "a1"), read({ a5: 97 }))?.headline).not.toContain("torn");
});
