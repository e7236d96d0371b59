/** The ways in which Jepsen's, Maelstrom's and Porcupine's users record their histories. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { faultline, fileWith, folderWith, jsonLines } from "../../testing/history-commands.ts";

const sample = (name: string) => fileURLToPath(new URL(`../../testdata/histories/${name}`, import.meta.url));

it.each([
  ["broadcast-lost.edn", 1, "INVALID  Lost"],
  ["set-read-nil.edn --nil empty", 1, "INVALID  Lost"],
  ["kafka-tail-lost.edn", 1, "lost message (2)"],
  ["kafka-debug-operation.edn", 0, "model kafka"],
  ["bank-empty-accounts-absent.edn", 0, "model bank"],
  ['bank-empty-accounts-absent.edn --init {"0":60}', 0, "model bank"],
  ["bank-empty-accounts-absent.edn --init 60", 0, "model bank"],
  ["bank-balances-in-a-list.edn", 1, "58 instead of 60"],
  ["causal-reverse-write.edn --model causal-reverse", 1, "causal reverse"],
  ["causal-reverse-write.edn", 1, "model causal-reverse"],
  ["return-at-infinity.jsonl", 0, "1 of unknown outcome"],
])("%s", async (line, code, said) => {
  const [name, ...flags] = line.split(" ") as [string];
  const ended = await faultline("check", sample(name), ...flags);
  expect(ended).toEqual({ code, text: expect.stringContaining(said) });
  expect(ended.text).not.toContain("warning");
});

/** Operations that succeed one after another, separated by semicolons: `f input`, or `f input -> output`. */
function edn(operations: string): string {
  const lines = operations.split("; ").flatMap((operation, process) => {
    const [, f, input, output = input] = /^(\S+) (.*?)(?: -> (.*))?$/.exec(operation) as string[];
    return [`:invoke, :value ${input}`, `:ok, :value ${output}`].map(
      (rest) => `{:process ${process}, :f :${f}, :type ${rest}}\n`,
    );
  });
  return lines.join("");
}

const transfer = "transfer {:from 0, :to 1, :amount 5}";

/** The history is valid with the first text in the place of `?`, and invalid with the second. */
it.each([
  [
    "causal-reverse",
    "write [0 1]; write [0 2]; write [1 3]; write [1 4]; read [1 nil] -> [1 #{3}]; read [0 nil] -> [0 #{?}]",
    "1",
    "2",
  ],
  ["sequential", "write 7; read 7 -> [7 [?]]", 'nil "7_0"', '"7_1" nil'],
  ["g2", "insert [0 [nil 1]]; insert [? [2 nil]]", undefined, "0"],
  [
    "causal-register",
    "read-init [0 nil] -> [0 0]; write [0 1]; write [0 2]; read [0 nil] -> [0 ?]",
    "2",
    "1",
  ],
  ["set", "add 1; add 2; final-read nil -> #{?}", "1 2", "1"],
  ["mutex", "lock nil; ? nil; lock nil", "unlock", "lock"],
  ["list-append", "w-txn [[:append 1 1]]; r-final [[:r 1 nil]] -> [[:r 1 ?]]", "[1]", "[]"],
  [
    "rw-register",
    "txn [0 [[:w 1 1]]]; txn [1 [[:w 1 1]]]; txn [1 [[:r 1 nil]]] -> [1 [[:r 1 ?]]]",
    "1",
    "nil",
  ],
  ["bank", `read nil -> [[0 9] [1 0]]; ${transfer}; read nil -> [[1 5] [0 ?]]`, "4", "5"],
  ["bank", `read nil -> [5 0]; read nil -> [5 0]; ${transfer}; read nil -> ?`, "[0 5]", "[5]"],
  ["bank", `read nil -> {0 5}; ${transfer} -> true; read nil -> ?`, "{1 5, 2 0}", "{2 5}"],
])("recognizes %s in %s", async (model, history, right, wrong) => {
  for (const [text, code] of [
    [right, 0],
    [wrong, 1],
  ] as const)
    if (text !== undefined)
      expect(await faultline("check", fileWith(edn(history.replace("?", text))))).toEqual({
        code,
        text: expect.stringContaining(`model ${model},`),
      });
});

it("keeps the inserts of two keys apart", async () => {
  const file = fileWith(edn("insert [0 [nil 1]]; insert [1 [2 nil]]"));
  expect((await faultline("check", file)).code).toBe(2);
});

it("blames the read that disagrees with most, even if it is the first", async () => {
  const file = fileWith(
    edn(`read nil -> {0 4, 1 0}; ${transfer}; read nil -> {0 0, 1 5}; read nil -> {1 5}`),
  );
  expect((await faultline("check", file)).text).toMatch(/wrong total \(1\)[\s\S]*4 instead of 5/);
});

it("names the model that allows a negative balance", async () => {
  const file = fileWith(edn(`read nil -> {0 1}; ${transfer}; read nil -> {0 -4, 1 5}`));
  expect(await faultline("check", file)).toEqual({
    code: 1,
    text: expect.stringContaining("--model overdraft-bank"),
  });
});

it("--ignore leaves functions out before keys are looked for", async () => {
  const file = (read: number) =>
    fileWith(edn(`await nil; write [0 1]; write [1 2]; read [0 nil] -> [0 ${read}]`));
  expect(await faultline("check", file(1))).toEqual({ code: 254, text: expect.stringContaining("--ignore") });
  expect((await faultline("check", file(1), "--ignore", "await")).code).toBe(0);
  expect((await faultline("check", file(2), "--ignore", "await")).code).toBe(1);
  expect((await faultline("check", file(1), "--ignore", "wait")).text).toContain("has no function wait");
});

it.each(["18446744073709551615", "9007199254740991", "1e308", '"Infinity"', '20, "unknown": true'])(
  "an operation that returns at %s may take effect at any later time, or never",
  async (end) => {
    const write = `{"client":0,"op":"write","value":7,"call":10,"return":${end}}\n`;
    const code = async (...results: (number | null)[]) => {
      const reads = results.map((result, i) => ({
        client: 1,
        op: "read",
        result,
        call: 30 + 2 * i,
        return: 31 + 2 * i,
      }));
      return (await faultline("check", fileWith(write + jsonLines(reads)), "--nil", "empty")).code;
    };
    expect([await code(null), await code(null, 7), await code(7, null)]).toEqual([0, 0, 1]);
  },
);

it("checks all consistency models that Maelstrom's log or the flag names", async () => {
  const stale = edn("txn [[:w 1 1]]; txn [[:r 1 nil]]");
  const log = "maelstrom.core\n :workload :txn-rw-register\n :consistency-models [:read-atomic :PL-2.99]\n";
  const test = folderWith({ "history.edn": stale, "jepsen.log": log });
  expect(await faultline("check", test)).toEqual({
    code: 0,
    text: expect.stringContaining("read-atomic,repeatable-read"),
  });
  expect(
    (await faultline("check", test, "--consistency-models", "read-atomic,strong-serializable")).code,
  ).toBe(1);
});

it.each([
  ["write 1; read nil -> 1", "--consistency sequential", 0],
  ["write 1; write 2; read nil -> 1", "--consistency linearizable", 1],
  ["write 1; write 2; read nil -> 1", "--consistency strict-serializable,sequential", 1],
  ["write 1; write 2; read nil -> 1", "--consistency sequential", 0],
  ["write 1; write 2; read nil -> 3", "--consistency sequential --init null", 1],
  ["write 1; write 2; read nil -> 3", "--consistency sequential", 2],
  ["write [0 1]; write [0 2]; write [1 1]; read [0 nil] -> [0 1]", "--consistency sequential", 2],
  ["write 1; write 2; read nil -> 1", "--consistency read-committed", 2],
  ["txn [[:w 1 1]]; txn [[:r 1 1]]", "--model read-atomic --consistency read-atomic", 0],
  ["txn [[:w 1 1]]; txn [[:r 1 1]]", "--model read-atomic --consistency serializable", 254],
])("gives a fixed model's verdict only if it holds for the level: %s %s", async (history, flags, code) => {
  expect((await faultline("check", fileWith(edn(history)), ...flags.split(" "))).code).toBe(code);
});

it.each([0, 3_000])("convicts a client that goes back in time, after %i other writes", async (count) => {
  const others = Array.from({ length: count }, (_, i) => `write ${i + 3}; `).join("");
  const history = edn(`${others}write 1; write 2; read nil -> 1`).replaceAll(/:process \d+/g, ":process 0");
  expect((await faultline("check", fileWith(history), "--consistency", "sequential")).code).toBe(1);
});

describe("the report", () => {
  it("costs no exit code if it cannot be written", async () => {
    const page = join(folderWith(), "missing", "page.html");
    expect(await faultline("check", fileWith(edn("write 1; read nil -> 2")), "--page", page)).toEqual({
      code: 1,
      text: expect.stringContaining("Could not make the report"),
    });
  });

  it("counts only operations that succeeded as checked", async () => {
    const file = fileWith(
      `${edn("write 1; read nil -> 1")}{:process 5, :type :invoke, :f :write, :value 2}\n`,
    );
    const { text } = await faultline("check", file, "--page", `${file}.html`);
    expect(text).toContain("with 2 operations is linearizable");
    expect(readFileSync(`${file}.html`, "utf8")).toContain("operations, 66% succeeded");
  });
});
