import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { oneIn } from "../../../core/testing/thorough.ts";
import { interval, paretoFront, rateOfNothing } from "./paired.ts";
import { SEEDS_FOR_RARE_EVENTS } from "./rare.ts";

const normal = (random: Random): number =>
  Math.sqrt(random.exponential(2)) * Math.cos(2 * Math.PI * random.next());
const poisson = (random: Random, mean: number): number => {
  let count = 0;
  for (let time = random.exponential(1); time < mean; time += random.exponential(1)) count++;
  return count;
};
const sample = (size: number, draw: () => number): number[] => Array.from({ length: size }, draw);

/** The share of `times` independent studies of which `holds` is true. */
function share(times: number, holds: (random: Random) => boolean): number {
  const random = seededRandom(7);
  return sample(times, () => 0).filter((_, i) => holds(random.fork(i))).length / times;
}

describe("an interval", () => {
  // Sampling 300 studies of a method that covers in 95 % gives less than 91 % once in a thousand times.
  it.each(
    oneIn(3, [
      ["normal", 8, 5, (random: Random) => 5 + 2 * normal(random)],
      ["exponential", 12, 1, (random: Random) => random.exponential(1)],
      ["rare counts", 12, 0.5, (random: Random) => poisson(random, 0.5)],
    ]),
  )("holds the true mean of %s values", (_, size, truth, draw) => {
    const covered = share(300, (random) => {
      const { low, high } = interval(sample(size, () => draw(random)));
      return low <= truth && truth <= high;
    });
    expect(covered).toBeGreaterThan(0.91);
  });

  it.each([2, 3, 4, 6])("holds the true mean of %i values", (size) => {
    const draws = [
      (random: Random) => 1 + normal(random),
      (random: Random) => random.exponential(1),
      (random: Random) => 2 * random.below(2),
    ];
    for (const draw of draws) {
      const covered = share(300, (random) => {
        const { low, high } = interval(sample(size, () => draw(random)));
        return low <= 1 && 1 <= high;
      });
      expect(covered, `${draw}`).toBeGreaterThan(0.91);
    }
  });

  // Of 1,000 studies of a method that covers in 96.5%, fewer than 94.5% are covered once in a thousand times.
  it.each([
    ["log-normal", 6, (random: Random) => Math.exp(normal(random) - 0.5)],
    [
      "rarely slow",
      SEEDS_FOR_RARE_EVENTS,
      (random: Random) => (0.9 + 0.2 * random.next()) * (random.chance(0.1) ? 4 : 2 / 3),
    ],
  ])("keeps its level with %s values, of which there are %i", (_, size, draw) => {
    const covered = share(size > 6 ? 300 : 1_000, (random) => {
      const { low, high } = interval(sample(size, () => draw(random)));
      return low <= 1 && 1 <= high;
    });
    expect(covered).toBeGreaterThan(0.945);
  });

  it("gets narrower with the root of the number of values", () => {
    const random = seededRandom(1);
    const width = (size: number): number => {
      const { low, high } = interval(sample(size, () => 5 + normal(random)));
      return high - low;
    };
    expect(width(1_600) / width(100)).toBeCloseTo(1 / 4, 1);
  });

  it("knows nothing from one value or a few equal ones, and has no width for many equal ones", () => {
    for (const size of [1, 3, 5])
      expect(interval(sample(size, () => 0.1))).toEqual({ value: 0.1, low: -Infinity, high: Infinity });
    expect(interval(sample(6, () => 0.1))).toEqual({ value: 0.1, low: 0.1, high: 0.1 });
  });

  it("of a rate at which nothing was seen ends where that was hardly likely", () => {
    const exposure = 10;
    const silent = share(2_000, (random) => poisson(random, rateOfNothing(exposure) * exposure) === 0);
    expect(silent).toBeGreaterThan(0.01);
    expect(silent).toBeLessThan(0.04);
  });
});

describe("the Pareto front", () => {
  it("is what nothing beats", () => {
    expect(
      paretoFront([
        [1, 5],
        [2, 2],
        [2, 3],
        [5, 1],
        [2, 2],
      ]),
    ).toEqual([true, true, false, true, true]);
  });

  it("is never empty", async () => {
    const points = fc.array(fc.tuple(fc.integer(), fc.integer()), { minLength: 1 });
    await fc.assert(fc.property(points, (all) => paretoFront(all).includes(true)));
  });
});
