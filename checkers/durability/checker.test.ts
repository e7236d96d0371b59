import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { type Json, NEMESIS, type Op } from "../../core/history/op.ts";
import { checkAll } from "../../core/result/compose.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { listAppendChecker, rwRegisterChecker } from "../transactions/checker.ts";
import type { TransactionSignature } from "../transactions/transaction.ts";
import { durability, freshnessUnder } from "./checker.ts";
import { transactionLedger } from "./ledger.ts";

/** A transaction of one step on key k by the client of a node, or a call of the nemesis. */
type Step =
  readonly [node: number, f: "append" | "w" | "r", value: Json, type?: "fail" | "info"] | keyof typeof FAULTS;

const FAULTS = {
  "kill 1": [
    ["start-kill", { nodes: ["n1"] }],
    ["heal-kill", {}],
  ],
  "kill all": [
    ["start-kill", { nodes: ["n1", "n2"] }],
    ["heal-kill", {}],
  ],
  healed: [["heal-all", { recovered: 0 }]],
} as const;

function verdictOf(steps: readonly Step[], model: string) {
  const events = steps.flatMap((step): object[] => {
    if (typeof step === "string")
      return FAULTS[step].flatMap(([f, value]) =>
        ["invoke", "ok"].map((type) => ({ process: NEMESIS, type, f, value })),
      );
    const [node, f, value, type = "ok"] = step;
    const call = { process: node, node: `n${node}`, f: "txn", value: [[f, "k", f === "r" ? null : value]] };
    return [
      { ...call, type: "invoke" },
      { ...call, type, ...(type === "ok" ? { value: [[f, "k", value]] } : { error: "down" }) },
    ];
  });
  const history = new History(
    events.map((event, index) => ({ ...event, index, time: index * SECOND }) as Op<TransactionSignature>),
  );
  const write = steps.some((step) => step[1] === "w") ? "w" : "append";
  const own = (write === "w" ? rwRegisterChecker : listAppendChecker)({ model });
  return checkAll(
    [durability(transactionLedger(write), freshnessUnder([model], own))],
    history,
    new Budget(1e5),
  )[0];
}

const [A1, W1] = [
  [1, "append", 1],
  [1, "w", 1],
] as const;

it.each<[string, Step[], string | undefined, string?]>([
  ["a kept append", [A1, "kill all", "healed", [2, "r", [1]]], "valid"],
  ["an append that the final read lacks", [A1, "healed", [2, "r", []]], "invalid"],
  ["one that another node has in the end", [A1, "healed", [1, "r", [1]], [2, "r", []]], "valid"],
  ["one that comes back", [A1, "kill all", [1, "r", []], "healed", [1, "r", [1]]], "valid"],
  ["one of unknown outcome", [[3, "append", 2, "info"], A1, "healed", [1, "r", [1]]], "valid"],
  ["one that its node may still be replaying", [A1, "kill 1", [1, "r", []]], undefined],
  ["one that its node lacks once it serves again", [A1, "kill 1", [1, "append", 2], [1, "r", []]], "invalid"],
  [
    "one that another node lacks after all were down",
    [A1, "kill all", [2, "append", 2], [2, "r", []]],
    "invalid",
  ],
  ["one that another node may not have yet", [A1, "kill 1", [2, "append", 2], [2, "r", []]], undefined],
  ["one that a later append has displaced", [A1, "kill 1", [2, "append", 2], [2, "r", [2]]], "invalid"],
  ["a final read that fails", [A1, "healed", [1, "r", null, "fail"]], "unknown"],
  ["a stale read that catches up", [A1, "healed", [2, "r", []], [2, "r", [1]]], "valid", "serializable"],
  [
    "a stale read of a register that is then overwritten",
    [W1, "kill all", [2, "r", null], [2, "w", 2], "healed", [2, "r", 2]],
    "valid",
    "serializable",
  ],
  ["a stale read with which a script ends", [A1, "kill all", [2, "r", []]], undefined, "serializable"],
  ["a read that may be stale", [A1, "healed", [2, "r", []]], "unknown", "snapshot-isolation"],
  [
    "a list that has forked",
    [A1, [1, "r", [1]], "kill all", [2, "append", 2], "healed", [2, "r", [2]]],
    "invalid",
    "read-committed",
  ],
  ["a register with its last write", [W1, [2, "w", 2], "healed", [1, "r", 2]], "valid"],
  ["a register with an earlier write", [W1, [2, "w", 2], "healed", [1, "r", 1]], "invalid"],
  [
    "a register with a late write of unknown outcome",
    [[3, "w", 2, "info"], W1, "healed", [1, "r", 2]],
    "valid",
  ],
  [
    "a register whose writes may be reordered",
    [W1, [2, "w", 2], "healed", [1, "r", 1]],
    "valid",
    "read-committed",
  ],
])("%s", (_, steps, validity, model = "strict-serializable") => {
  expect(verdictOf(steps, model)?.validity).toBe(validity);
});

it("counts the appends that are gone", () => {
  const steps: Step[] = [
    A1,
    [2, "append", 2],
    [1, "append", 3],
    "kill all",
    [2, "append", 4],
    [2, "r", [1, 4]],
  ];
  expect(verdictOf(steps, "strong-snapshot-isolation")?.anomalies[0]).toMatchObject({
    name: "lost commit",
    facts: { key: "k", element: 3, affected: 2, outOf: 4 },
  });
});

it("says that a register ends with an earlier write, where the model allows it", () => {
  expect(verdictOf([W1, [2, "w", 2], "healed", [1, "r", 1]], "read-committed")).toMatchObject({
    validity: "valid",
    checked: 0,
  });
});
