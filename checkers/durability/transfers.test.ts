import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { afterExcuses } from "../../core/result/excused.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import type { BankSignature } from "../transactions/bank.ts";
import { transferDurability } from "./transfers.ts";

/** The store acknowledges a transfer of 5 from a to b, and twelve transfers that are like `unknown` time out. */
function check(unknown: object, balances: object) {
  const transfer = (process: number, value: object, type: string) =>
    `1s ${process} invoke transfer ${JSON.stringify(value)}\n1s ${process} ${type} transfer${type === "ok" ? "" : " ! timeout"}\n`;
  const text = [
    transfer(0, { from: "a", to: "b", amount: 5 }, "ok"),
    ...Array.from({ length: 12 }, (_, i) => transfer(i + 1, unknown, "info")),
    "2s nemesis invoke heal-all\n2s nemesis ok heal-all\n",
    `60s 0 invoke read\n60s 0 ok read ${JSON.stringify(balances)}`,
  ].join("");
  const history = parseHistory<BankSignature>(text);
  return afterExcuses(transferDurability(["a", "b"], 100).check(history, new Budget(0)));
}

it("lists durability as checked only if a lost transfer would have shown", () => {
  const listed = (unknown: object) =>
    scopeOfVerdicts([check(unknown, { a: 95, b: 105 })]).checked.map(({ what }) => what);
  expect(listed({ from: "a", to: "b", amount: 5 })).toEqual(["durability"]);
  expect(listed({ from: "b", to: "a", amount: 5 })).toEqual([]);
});

it("lets no overdraft of unknown outcome hide a lost transfer", () => {
  const overdraft = { from: "b", to: "a", amount: 201 };
  expect(check(overdraft, { a: 95, b: 105 })).toMatchObject({ validity: "valid", checked: 1 });
  expect(check(overdraft, { a: 100, b: 100 }).validity).toBe("invalid");
});
