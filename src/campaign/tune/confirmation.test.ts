import { expect, it } from "vitest";
import { orderOf } from "./confirmation.ts";

it.each([
  ["latency", [5, 9], "same"],
  ["latency", [9, 5], "opposite"],
  ["throughput", [5, 9], "opposite"],
  ["latency", [9, 8.5], undefined],
  ["latency", [9], undefined],
  ["latency", [], undefined],
])("finds that real figures of %s, such as %j, have the order %s", (goal, values, order) => {
  const real = values.map((value) => ({ figures: { [goal]: { value } } }));
  expect(orderOf({ goal, margin: 10 }, real)).toBe(order);
});
