import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { defineWorkload } from "./define.ts";

it.each([
  [false, "invalid", []],
  [true, "valid", ["the final states of the replicas"]],
])("with services %s, replicas that differ for good are %s", (hasServices, expected, omitted) => {
  const { checkers } = defineWorkload({
    name: "puts",
    operations: ({ write }) => ({ put: write({ run() {} }) }),
    final: { read: () => 0, check: () => true },
  }).create({ nodes: ["n1", "n2"], options: {}, hasServices });
  const history = parseHistory(`
    1s  0@n1 invoke put
    1s  0@n1 ok     put
    40s 0@n1 invoke final
    40s 0@n1 ok     final 1
    40s 1@n2 invoke final
    40s 1@n2 ok     final 0`);
  const { validity, notCompared } = checkers.at(-1).check(history, new Budget(0));
  expect([validity, notCompared.map(({ what }) => what)]).toEqual([expected, omitted]);
});
