import { expect, it } from "vitest";
import { sized } from "./size.ts";

it.each([
  [0.3, 2],
  [20, undefined],
])("a fixed load of %s s keeps its rate, and has bursts of %s", (duration, burstSize) => {
  const fixed = { rate: 10, duration };
  const plan = sized(fixed, { operations: 8, burst: 2 }, fixed);
  expect([plan.rate, plan.duration, plan.burstSize]).toEqual([10, duration, burstSize]);
});
