import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { boundedModels } from "./bounded-models.ts";
import { listAppendChecker, rwRegisterChecker } from "./checker.ts";
import { scripted } from "./testdata/scripted.ts";
import { simulateDatabase } from "./testdata/simulated-database.ts";

const MODELS = ["monotonic-atomic-view", "read-atomic", "causal-cerone", "causal", "update-atomic", "prefix"];

/** Lists as scripted.ts writes them; `+` is valid, `-` invalid and `?` unknown, for each of the models. */
it.each([
  ["a serial history", "0 x+1 y+1 \n 1 x=1 y=1", "++++++"],
  ["an aborted read", "fail x+1 \n x=1 y+1", "------"],
  ["a transaction that vanishes", "0 x+1 y+1 \n 1 x=1 y=", "------"],
  ["a fractured read", "0 x+1 y+1 \n 1 y= x=1", "+-----"],
  ["a read that is not repeatable", "0 x+1 \n 1 x= x=1", "+-----"],
  ["an effect without its cause", "0 x+1 \n 1 x=1 y+1 \n 2 y=1 x=", "++--?-"],
  ["a process that misses its own write", "0 x+1 \n 0 x=", "+++-++"],
  ["a lost update", "x= x+1 \n x= x+2", "++++-?"],
  ["a long fork", "x+1 \n y+1 \n x=1 y= \n x= y=1", "+++++?"],
  ["a write skew", "x= y+1 \n y= x+1", "++++++"],
])("%s, on lists and on registers", (_, lists, expected) => {
  const registers = lists.replace(/=(\d?)/g, (_, value) => `==${value || "-"}`).replaceAll("+", ":=");
  for (const [checker, text] of [
    [listAppendChecker, lists],
    [rwRegisterChecker, registers],
  ] as const) {
    const verdicts = MODELS.map((model) => checker({ model }).check(scripted(text), new Budget(10_000)));
    expect(
      verdicts.map(({ validity }) => ({ valid: "+", invalid: "-", unknown: "?" })[validity]).join(""),
    ).toBe(expected);
    for (const { validity, anomalies } of verdicts) expect(anomalies.length > 0).toBe(validity === "invalid");
  }
});

it.each([
  ["list-append", listAppendChecker],
  ["rw-register", rwRegisterChecker],
] as const)("databases of %s pass the models that they keep", (data, checker) => {
  const load = { data, transactions: 150, seed: 1, keys: 3, writesPerKey: 16, concurrency: 5, lost: 0.05 };
  for (const [isolation, models] of [
    ["strict-serializable", boundedModels.map(({ name }) => name)],
    ["stale-snapshot", ["read-atomic", "causal-cerone", "update-atomic", "prefix", "PL-FCV"]],
  ] as const) {
    const history = simulateDatabase({ ...load, isolation });
    for (const model of models)
      expect(checker({ model }).check(history, new Budget(10_000)).validity, model).toBe("valid");
  }
});
