import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { estimate, likelihood, median } from "./statistics.ts";

const upTo = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);

it("a median lies midway between the two values in the middle", () => {
  expect([[0, 4], [9, 1, 2, 4], [9, 1, 2], [7], []].map(median)).toEqual([2, 3, 2, 7, Number.NaN]);
});

describe("an estimate", () => {
  // The ranks are those of the usual tables for a sign test at 5 %.
  it.each([
    [6, 1, 6],
    [9, 2, 8],
    [10, 2, 9],
    [15, 4, 12],
    [20, 6, 15],
    [100, 40, 61],
    [10_000, 4_902, 5_099],
  ])("of %i values lies between the ranks %i and %i", (n, low, high) => {
    expect(estimate(upTo(n).reverse())).toEqual({ median: median(upTo(n)), low, high });
  });

  it("of few values is as wide as they are", () => {
    expect(estimate([4, 9, 1])).toEqual({ median: 4, low: 1, high: 9 });
    expect(estimate([7])).toEqual({ median: 7, low: 7, high: 7 });
  });

  it("holds its median", async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer(), { minLength: 1, maxLength: 60 }), (values) => {
        const { median: middle, low, high } = estimate(values);
        expect(low).toBeLessThanOrEqual(middle);
        expect(middle).toBeLessThanOrEqual(high);
      }),
    );
  });
});

describe("a likelihood", () => {
  // Wilson's interval as published for these counts (Newcombe, Statistics in Medicine 17, 1998, table I, method 3).
  it.each([
    [81, 263, 0.2553, 0.3662],
    [15, 148, 0.0624, 0.1605],
    [0, 20, 0, 0.1611],
    [1, 29, 0.0061, 0.1718],
  ])("of %i in %i", (times, tries, low, high) => {
    const interval = likelihood(times, tries);
    expect(interval.low).toBeCloseTo(low, 4);
    expect(interval.high).toBeCloseTo(high, 4);
  });

  it("is anything where nothing was tried", () => {
    expect(likelihood(0, 0)).toEqual({ value: 0, low: 0, high: 1 });
  });
});
