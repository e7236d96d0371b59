import { describe, expect, it } from "vitest";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { oneIn } from "../../../core/testing/thorough.ts";
import { type Comparison, compare, fewestSeeds, type Pair } from "./ratio.ts";

type Draw = (random: Random, mean: number) => number;

const steady: Draw = (random, mean) => mean * (0.9 + 0.2 * random.next());
const skewed: Draw = (random, mean) => mean * (0.9 + random.exponential(0.1));
const waiting: Draw = (random, mean) => random.exponential(mean);
const rare: Draw = (random, mean) => Number(random.chance(mean / 3));
const criteria = { better: "less", margin: 10, configurations: 2 } as const;

/** Studies of configurations with these true means. Each compares all with the lowest measured mean, as a tuning does. */
function studies(draw: Draw, means: readonly number[], seeds: number, count = 500): Comparison[][] {
  const random = seededRandom(1);
  const sum = (values: number[]): number => values.reduce((a, b) => a + b);
  return Array.from({ length: count }, () => {
    const luck = Array.from({ length: seeds }, () => 0.5 + random.next());
    const [best, ...others] = means
      .map((mean) => luck.map((shared) => draw(random, mean * shared)))
      .sort((a, b) => sum(a) - sum(b));
    return others.map((own) =>
      compare(
        own.map((value, i): Pair => [value, best[i]]),
        { ...criteria, configurations: means.length },
      ),
    );
  });
}

const share = (all: Comparison[][], ...verdicts: string[]): number =>
  all.filter((study) => study.some(({ verdict }) => verdicts.includes(verdict))).length / all.length;

describe.each(oneIn(4, Object.entries({ steady, skewed, waiting, rare })))("%s measurements", (_, draw) => {
  it.each([
    [2, 3],
    [2, 12],
    [5, 9],
  ])("of %i equal configurations with %i seeds differ in at most 1 of 20 studies", (count, seeds) => {
    expect(share(studies(draw, Array(count).fill(1), seeds), "better", "worse")).toBeLessThanOrEqual(0.05);
  });

  it.each([3, 10])(
    "just beyond the margin with %i seeds are equivalent in at most 1 of 20 studies",
    (seeds) => {
      expect(share(studies(draw, [1, 1.101], seeds), "equivalent")).toBeLessThanOrEqual(0.05);
    },
  );
});

it.each([
  ["worse", waiting, 2.5],
  ["equivalent", steady, 1],
])("mostly says %s with the seeds that it asked for", (verdict, draw, mean) => {
  const asked = studies(draw, [1, mean], 6, 101).map(([{ seedsNeeded }]) => seedsNeeded);
  expect(share(studies(draw, [1, mean], asked.sort((a, b) => a - b)[50], 100), verdict)).toBeGreaterThan(0.6);
});

it.each([2, 7, 14, 100])(
  "decides among %i configurations from the announced number of seeds on",
  (configurations) => {
    const fewest = fewestSeeds(configurations);
    const withSeeds = (seeds: number) => compare(Array(seeds).fill([5, 1]), { ...criteria, configurations });
    expect(withSeeds(fewest - 1)).toMatchObject({ verdict: "undecided", seedsNeeded: fewest });
    expect(withSeeds(fewest).verdict).toBe("worse");
  },
);

it.each([
  [[2, 1], "more", "better"],
  [[1, 2], "more", "worse"],
  [[1, 2], "less", "better"],
  [[1, 0], "less", "worse"],
  [[1.05, 1], "less", "equivalent"],
  [[0, 0], "less", "undecided"],
] as const)("%j, where %s is better, is %s", (pair, better, verdict) => {
  expect(compare(Array(40).fill(pair), { ...criteria, better }).verdict).toBe(verdict);
});

it("leaves a significant difference within the margin undecided, if small differences are ignored", () => {
  const pairs = [101, 103, 104, 106, 108, 112, 115].map((own): [number, number] => [own, 100]);
  const criteria = { better: "less", margin: 10, configurations: 2, looksOnce: true } as const;
  expect(compare(pairs, criteria).verdict).toBe("worse");
  expect(compare(pairs, { ...criteria, ignoresSmallDifferences: true }).verdict).toBe("undecided");
});

describe("looking after each of 60 seeds", () => {
  it.each<[string, (random: Random) => number]>([
    ["uniform", (random) => 1 + random.next()],
    ["exponential", (random) => random.exponential(1)],
    ["two-valued", (random) => (random.chance(0.5) ? 1 : 3)],
    ["rare", (random) => (random.chance(0.2) ? 1 : 0)],
  ])("finds a difference between equal %s values in at most one of twenty studies", (_, draw) => {
    const random = seededRandom(1);
    const alarms = Array.from({ length: 300 }).filter(() => {
      const pairs = Array.from({ length: 60 }, () => [draw(random), draw(random)] as const);
      return pairs.some((_, i) => {
        const { verdict } = compare(pairs.slice(0, i + 1), { better: "less", margin: 10, configurations: 2 });
        return verdict === "better" || verdict === "worse";
      });
    });
    expect(alarms.length).toBeLessThanOrEqual(15);
  });
});
