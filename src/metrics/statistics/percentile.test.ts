import { expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { boundsOfPercentile, fewestRequests } from "./percentile.ts";

function boundsOf(percentile: number, runs: number[][]) {
  const buckets = runs.flatMap((all, run) => all.map((ms) => ({ ms, count: 1, run })));
  return boundsOfPercentile(
    percentile,
    buckets.sort((a, b) => b.ms - a.ms),
    runs.map(({ length }) => length),
  );
}

it("bounds a p99 only with enough requests", () => {
  const highOf = (count) => boundsOf(0.99, [Array(100).fill(5), Array(count - 100).fill(5)]).high;
  expect(fewestRequests(0.99)).toBeGreaterThanOrEqual(299);
  expect([20 + 100, fewestRequests(0.99) - 1, fewestRequests(0.99)].map(highOf)).toEqual([
    Infinity,
    Infinity,
    5,
  ]);
});

it.each([
  [0.5, 3, 8],
  [0.5, 12, 50],
  [0.99, 7, 20],
  [0.99, 36, 50],
])("holds the percentile %d of %i runs with %i requests, whose runs differ", (percentile, runs, requests) => {
  const random = seededRandom(1);
  const drawRun = (length: number): number[] => {
    const slowness = 0.5 + random.exponential(1);
    return Array.from({ length }, () => slowness * random.exponential(1));
  };
  const many = Array.from({ length: 50_000 }, () => drawRun(1)[0]).sort((a, b) => a - b);
  const truth = many[percentile * many.length];
  const missed = Array.from({ length: 100 }).filter(() => {
    const { low, high } = boundsOf(
      percentile,
      Array.from({ length: runs }, () => drawRun(requests)),
    );
    return truth < low || truth > high;
  });
  expect(missed.length).toBeLessThan(10);
});

it("is narrow for a median of many requests", () => {
  const random = seededRandom(1);
  const { low, high } = boundsOf(
    0.5,
    Array.from({ length: 12 }, () => Array.from({ length: 200 }, () => random.next())),
  );
  expect([low, high]).toEqual([expect.closeTo(0.48, 1), expect.closeTo(0.52, 1)]);
});
