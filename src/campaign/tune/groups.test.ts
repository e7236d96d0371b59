import { expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { twoGroups } from "./groups.ts";

const groupsOf = (values, leastGap?) =>
  twoGroups(
    values.map((value, seed) => ({ seed, value })),
    leastGap,
  );

it("finds the runs that stalled, with a seed of each group", () => {
  expect(groupsOf([0.25, 12, 0.5, 0.75, 0.5, 10, 0.5])).toEqual([
    { runs: 5, mean: 0.5, least: 0.25, most: 0.75, seed: 4 },
    { runs: 2, mean: 11, least: 10, most: 12, seed: 1 },
  ]);
});

it.each([
  ["equal values", [1, 1, 1, 1, 1, 1]],
  ["one outlier", [1, 1, 1, 1, 1, 9]],
  ["a small step", [10, 10, 10, 11, 11, 11]],
  ["a gap that does not count", [0, 0, 0, 0.1, 0.1, 0.1]],
])("finds no groups in %s", (_, values) => {
  expect(groupsOf(values, 0.2)).toBeUndefined();
});

it.each([12, 36])("seldom finds groups in %i values of one skewed distribution", (length) => {
  const random = seededRandom(1);
  const found = Array.from({ length: 500 }).filter(() =>
    groupsOf(Array.from({ length }, () => random.exponential(1))),
  );
  expect(found.length).toBeLessThan(25);
});
