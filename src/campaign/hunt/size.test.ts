import { expect, it } from "vitest";
import { Sizer, sized } from "./size.ts";

it.each([
  [0.3, 2],
  [20, undefined],
])("a fixed load of %s s keeps its rate, and has bursts of %s", (duration, burstSize) => {
  const fixed = { rate: 10, duration };
  const plan = sized(fixed, { operations: 8, burst: 2 }, fixed);
  expect([plan.rate, plan.duration, plan.burstSize]).toEqual([10, duration, burstSize]);
});

it("a trial in which the worker was down does not make a system cheap", () => {
  const sizer = new Sizer();
  for (const load of [0.2, 10, 10, 10])
    sizer.absorb({ boot: 0.2, load, end: 0, restarts: 0, isCold: false }, 150, []);
  expect(sizer.isCostly).toBe(true);
});
