import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History, type Operation } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Op } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import { draws } from "../../core/testing/thorough.ts";
import { type SetSignature, setChecker } from "./set.ts";

const LEVELS = [{ linearizable: true }, { linearizable: false, regular: true }, { linearizable: false }];
const done = (f: string): string => `0 invoke ${f} 1\n0 ok ${f}\n`;
const read = (result: string): string => `2 invoke read\n2 ok read ${result}\n`;
const UNKNOWN_DELETE = "1 invoke delete 1\n1 info delete 1 ! timeout\n";

it.each([
  ["is lost after a second add", done("delete") + done("add") + read("[]"), Array(3).fill("lost element")],
  ["stays after a second add", done("delete") + read("[]") + done("add") + read("[1]"), ["", "", ""]],
  ["vanishes and returns", UNKNOWN_DELETE + read("[]") + read("[1]"), ["deleted element", "", ""]],
])("a deleted element that %s", (_, text, names) => {
  const history = parseHistory<SetSignature>(done("add") + text);
  const verdicts = LEVELS.map((level) => setChecker(level).check(history, new Budget(0)));
  expect(verdicts.map(({ anomalies }) => anomalies.map(({ name }) => name).join())).toEqual(names);
});

function historyOf(random: Random): History {
  const events = Array.from({ length: 8 }, (_, process) => {
    const f = random.pick(["add", "delete", "read", "read"]);
    const type = f === "read" ? "ok" : random.pick(["ok", "ok", "ok", "info", "fail"]);
    const [input, output] = f === "read" ? [null, random.pick([[], [1]])] : [1, null];
    const end = 10 * process + random.pick([1, 12, 23, 54]);
    return [
      { process, f, time: 10 * process, type: "invoke", value: input },
      { process, f, time: end, type, value: output, ...(type !== "ok" && { error: "lost" }) },
    ];
  }).flat();
  return new History(events.sort((a, b) => a.time - b.time).map((each, index) => ({ ...each, index }) as Op));
}

function hasOrder(left: readonly Operation[], isThere: boolean): boolean {
  if (left.every(({ type }) => type !== "ok")) return true;
  return left.some(
    ({ f, type, output, invokeIndex }, i) =>
      type !== "fail" &&
      !left.some((other) => other.type === "ok" && other.completeIndex < invokeIndex) &&
      (f !== "read" || (`${output}` === "1") === isThere) &&
      hasOrder(left.toSpliced(i, 1), f === "read" ? isThere : f === "add"),
  );
}

it("accepts exactly the histories of one element that have a linearization", () => {
  const random = seededRandom(1);
  for (let round = 0; round < draws(1_600); round++) {
    const history = historyOf(random);
    const { validity } = setChecker({ linearizable: true }).check(history as never, new Budget(0));
    expect(validity !== "invalid", `round ${round}`).toBe(hasOrder(history.client, false));
  }
});

it.each([
  ["[1]", ["1 of 1 acknowledged deletes had no effect in the end"]],
  ["[]", []],
])(
  "names a delete on another node that an eventual set has ignored, with the last read %s",
  (last, details) => {
    const text = `0@n1 invoke add 1\n0@n1 ok add\n${read("[1]")}1@n2 invoke delete 1\n1@n2 ok delete\n${read(last)}`;
    const verdict = setChecker({ linearizable: false }).check(
      parseHistory<SetSignature>(text),
      new Budget(0),
    );
    expect(verdict.validity).toBe("valid");
    expect(verdict.notCompared?.map(({ detail }) => detail) ?? []).toEqual(details);
  },
);
