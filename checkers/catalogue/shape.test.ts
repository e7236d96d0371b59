import { expect, it } from "vitest";
import { specifications } from "./catalogue.ts";
import { anything, shapeOf } from "./shape.ts";

it.each([
  ["number | null", [1, null], ["1", [], {}]],
  ["(number | string)[]", [[], [1, "a"]], [1, [null], {}]],
  ["[string, any]", [["a", 1]], [["a"], ["a", 1, 2], [1, 1]]],
  ['{kind: "put", lease?: string}', [{ kind: "put" }, { kind: "put", more: 1 }], [{}, { kind: "get" }, null]],
  ["{[account]: number}[][]", [[], [[{ a: 1 }]]], [[{ a: 1 }], [[{ a: "1" }]], [[[]]]]],
])("%s", (notation, fitting, others) => {
  for (const value of fitting) expect(shapeOf(notation)(value)).toBe(true);
  for (const value of others) expect(shapeOf(notation)(value)).toBe(false);
});

it("knows when nobody need look", () => expect(shapeOf("number | any")).toBe(anything));

it.each(["", "numbr", "[number", "{a number}", "number string", "{a: }"])("refuses %j", (notation) => {
  expect(() => shapeOf(notation)).toThrow(SyntaxError);
});

it("reads the shapes of all models", () => {
  for (const { calls } of specifications)
    for (const call of Object.values(calls)) call.split(" -> ").forEach(shapeOf);
});
