import { expect, it } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { compare } from "./ratio.ts";

const CRITERIA = {
  better: "less",
  margin: 10,
  configurations: 2,
  isMaximum: true,
  ignoresSmallDifferences: true,
};
const uniform = (random) => 1 + random.below(1_000) / 1_000;
const exponential = (random) => -Math.log((1 + random.below(1_000_000)) / 1_000_001);
const rarelySlow = (random) => uniform(random) * (random.below(10) === 0 ? 6 : 1);

/** The share of 200 studies that end with this verdict. Each study looks after every round, up to 100 seeds. */
function shareOf(verdicts, pair) {
  const ends = Array.from({ length: 200 }, (_, seed) => {
    const random = seededRandom(seed);
    const pairs = Array.from({ length: 100 }, () => pair(random));
    return [7, 10, 13, 17, 23, 30, 36, 47, 62, 81, 100]
      .map((count) => compare(pairs.slice(0, count), CRITERIA).verdict)
      .find((verdict) => verdict !== "undecided");
  });
  return ends.filter((verdict) => verdicts.includes(verdict)).length / ends.length;
}

it.each([uniform, exponential, rarelySlow])("equal maxima seldom differ: %o", (draw) => {
  expect(shareOf(["better", "worse"], (random) => [draw(random), draw(random)])).toBeLessThanOrEqual(0.05);
});

it("finds a maximum that is 30% higher", () => {
  expect(shareOf(["worse"], (random) => [1.3 * uniform(random), uniform(random)])).toBeGreaterThan(0.95);
});

it("finds it among skewed values too, if both sides share each seed's luck", () => {
  const pair = (random) => {
    const luck = exponential(random);
    return [1.3 * luck, luck];
  };
  expect(shareOf(["worse"], pair)).toBe(1);
});
