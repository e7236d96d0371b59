import { expect, it } from "vitest";
import { deadEnds } from "./dead-ends.ts";
import type { Certified } from "./verifier.ts";

const write = (invoked: number, completed: number | null, value: number): Certified => ({
  invoked,
  completed,
  steps: [["write", "x", value]],
});
const read = (invoked: number, completed: number, value: number | null): Certified => ({
  invoked,
  completed,
  steps: [["read", "x", value]],
});

it("tells how far a stale read lets an order get, and what stops it", () => {
  const operations = [write(0, 1, 1), write(2, 3, 2), read(4, 5, 1)];
  expect(deadEnds(operations, 4)).toEqual([
    { order: [0, 1], state: { x: [2] }, obstacles: [{ operation: 2, step: ["read", "x", 1], held: [2] }] },
  ]);
});

it("names what somebody has to wait for", () => {
  // Nobody wrote what the first read saw, and the second had to come after it.
  const operations = [read(0, 1, 7), read(2, 3, null)];
  expect(deadEnds(operations, 4)).toEqual([
    {
      order: [],
      state: {},
      obstacles: [
        { operation: 0, step: ["read", "x", 7], held: [] },
        { operation: 1, waitsFor: 0 },
      ],
    },
  ]);
});

it("shows the orders that get furthest, each once", () => {
  // Two concurrent writes, and two reads that saw them in different orders.
  const operations = [write(0, 3, 1), write(1, 2, 2), read(4, 5, 1), read(6, 7, 2)];
  const ends = deadEnds(operations, 4);
  expect(ends.map(({ order }) => order)).toEqual([[1, 0, 2]]);
  expect(ends[0]?.obstacles).toEqual([{ operation: 3, step: ["read", "x", 2], held: [1] }]);
});

it("takes no value for its own answer", () => {
  const named: Certified = { invoked: 0, completed: 1, steps: [["write", "operation", 1]] };
  expect(deadEnds([named, read(2, 3, 1)], 4)[0]?.order).toEqual([0]);
});
