import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { callOf } from "./operations.ts";

it.each([
  [{ id: "id-4" }, "book id-4"],
  [{ order: "order_7", seat: 3 }, "book order_7 seat 3"],
  [{ id: 4 }, "book id 4"],
  [{ id: "idle" }, "book id idle"],
])("labels an argument unless its value starts with its name: %j", (input, label) => {
  const [operation] = parseHistory(`0 invoke book ${JSON.stringify(input)}\n0 ok book null`).client;
  expect(callOf(operation!, [])).toBe(label);
});
