import { expect, it } from "vitest";
import { conclude } from "./conclusion.ts";
import { nextRound } from "./race.ts";
import { race } from "./testing/synthetic.ts";

const raced = (...given: Parameters<typeof race>) => conclude(...race(...given));
const seedsOf = ({ rated }: ReturnType<typeof raced>): number[] =>
  rated.map(({ readings }) => readings.length);

it("drops a clear loser, and adds seeds to a close rival until that has lost too", () => {
  const conclusion = raced(3, (i, random) => ({
    outage: ([1, 1.2, 4][i] as number) * (0.7 + 0.6 * random.next()),
  }));
  expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["best", "worse", "worse"]);
  const [best, close, clear = 0] = seedsOf(conclusion);
  expect(best).toBeGreaterThanOrEqual(close);
  expect(close).toBeGreaterThan(clear);
  expect(conclusion.scope.notTried).toEqual([]);
});

it("takes a dropped configuration back if the leader breaks a limit with a later seed", () => {
  const conclusion = raced(2, (i, _, seed) => ({ outage: 1 + i, unserved: Number(i === 0 && seed === 15) }), {
    limits: { unserved: "0%" },
  });
  expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["bad", "best"]);
  // The winner rests on a limit of 0, so it gets more than the usual 36 seeds.
  expect(seedsOf(conclusion)[1]).toBe(100);
});

it("does not drop a steady configuration for a rival whose first stall comes late", () => {
  const { rated } = raced(2, (i, random, seed) => ({
    outage: (i === 0 ? 0.7 : seed > 20 && seed % 8 === 0 ? 12 : 0.3) * (0.9 + 0.2 * random.next()),
  }));
  expect(rated[0].standing).toBe("best");
  expect(rated[1].groups.outage).toMatchObject([
    { mean: expect.closeTo(0.3, 1) },
    { mean: expect.closeTo(12, -1) },
  ]);
});

it("calls two goals of 0 equivalent, and lets the changes of leader break the tie", () => {
  expect(raced(2, () => ({ outage: 0 })).answer).toContain("the configurations are equivalent");
  expect(raced(2, (i) => ({ outage: 0, "leader-changes": i === 0 ? 9 : 0 })).answer).toContain("use c1");
});

it("names both of two close configurations that beat a third", () => {
  const { answer } = raced(3, (i, _, seed) => ({ outage: i === 2 ? 9 : 1 + ((i + seed) % 2) }));
  expect(answer).toContain("use c0 or c1");
});

it("gives a lone winner on real nodes all the seeds that a close limit takes in one round", () => {
  const draw = (i: number) => ({ outage: 1 + i, "leader-changes": 1 });
  const roundAfterSeven = (limit: number): number[] => {
    const [study, measured] = race(2, draw, { limits: { "leader-changes": limit } });
    const real = measured.map((each) => ({
      ...each,
      plan: { place: "docker" },
      readings: each.readings.slice(0, 7),
    }));
    return nextRound(study, real);
  };
  expect(roundAfterSeven(1.3)).toEqual([36, 7]);
  expect(roundAfterSeven(3)).toEqual([10, 7]);
});
