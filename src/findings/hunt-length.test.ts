import { expect, it } from "vitest";
import { shareOfHunt } from "./hunt-length.ts";

const QUICK = { cases: 3, trials: 0 };
const isWhole = (runs: number, cpuSeconds: number, found = QUICK, jobs = 1): boolean =>
  shareOfHunt({ runs, cpuSeconds }, found, jobs) >= 1;

it("has a floor, however soon the bug was found", () => {
  expect([isWhole(3, 1), isWhole(999, 60), isWhole(1_000, 60)]).toEqual([false, false, true]);
});

it("ends sooner for a costly system, but not before a hundred runs", () => {
  expect([isWhole(300, 140), isWhole(99, 5_000), isWhole(100, 5_000)]).toEqual([true, false, true]);
});

it("is never shorter than the search that found the bug", () => {
  const long = { cases: 1_500, trials: 500 };
  expect([isWhole(1_999, 5_000, long), isWhole(2_000, 1, long)]).toEqual([false, true]);
});

it("is no shorter on many threads, which each have to warm up", () => {
  expect(isWhole(300, 140, QUICK, 16)).toBe(false);
});
