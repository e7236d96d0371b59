import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Random, seededRandom } from "./runtime/random.ts";
import { estimate, type Interval, likelihood, median, resampled } from "./statistics.ts";
import { systemTest } from "./testing/thorough.ts";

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

describe("what is resampled", () => {
  const isCertain = ({ low, high }: Interval): boolean => low > 0 || high < 0;
  const mean = (values: readonly number[]): number =>
    values.reduce((sum, value) => sum + value, 0) / values.length;
  const difference = ([a, b]: readonly (readonly number[])[]): number =>
    mean(b as readonly number[]) - mean(a as readonly number[]);
  const drawn = (random: Random, count: number, from: number): number[] =>
    Array.from({ length: count }, () => from + random.exponential(1));

  systemTest(
    "holds the true difference in about 95 of 100 measurements, and certainty is as rare without one",
    () => {
      const random = seededRandom(1);
      const times = 100;
      let held = 0;
      let certain = 0;
      for (let i = 0; i < times; i++) {
        const stream = random.fork(i);
        const samples = [drawn(stream, 30, 0), drawn(stream, 30, 0.5)];
        const { low, high } = resampled(samples, difference, stream.fork("resampling"));
        if (low <= 0.5 && 0.5 <= high) held++;
        const same = [drawn(stream, 30, 0), drawn(stream, 30, 0)];
        if (isCertain(resampled(same, difference, stream.fork("same")))) certain++;
      }
      expect(likelihood(held, times)).toSatisfy(({ low, high }) => low < 0.95 && 0.95 < high);
      expect(likelihood(certain, times)).toSatisfy(({ low, high }) => low < 0.05 && 0.05 < high);
    },
  );

  it("is certain of a difference that is large", () => {
    const random = seededRandom(2);
    expect(isCertain(resampled([drawn(random, 20, 0), drawn(random, 20, 3)], difference, random))).toBe(true);
  });
});
