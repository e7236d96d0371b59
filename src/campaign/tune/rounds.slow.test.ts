import { expect, it } from "vitest";
import { conclude } from "./conclusion.ts";
import { race } from "./testing/synthetic.ts";

const raced = async (...given: Parameters<typeof race>) => conclude(...(await race(...given)));
const seedsOf = ({ rated }: Awaited<ReturnType<typeof raced>>): number[] =>
  rated.map(({ readings }) => readings.length);

it("drops a clear loser, and adds seeds to a close rival until that has lost too", async () => {
  const conclusion = await raced(3, (i, random) => ({
    outage: ([1, 1.2, 4][i] as number) * (0.7 + 0.6 * random.next()),
  }));
  expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["best", "worse", "worse"]);
  const [best, close, clear = 0] = seedsOf(conclusion);
  expect(best).toBeGreaterThanOrEqual(close);
  expect(close).toBeGreaterThan(clear);
  expect(conclusion.scope.notTried).toEqual([]);
});

it("takes a dropped configuration back if the leader breaks a limit with a later seed", async () => {
  const conclusion = await raced(
    2,
    (i, _, seed) => ({ outage: 1 + i, unserved: 1 + 9 * Number(i === 0 && seed > 20) }),
    {
      limits: { unserved: "1.2%" },
    },
  );
  expect(conclusion.rated.map(({ standing }) => standing)).toEqual(["bad", "best"]);
  expect(seedsOf(conclusion)).toEqual([40, 40]);
});

it("says how rare a stall it has missed if it drops a configuration after ten seeds", async () => {
  const { answer } = await raced(2, (i, _, seed) => ({ outage: i === 0 ? 0.7 : seed > 20 ? 12 : 0.3 }));
  expect(answer).toMatch(/use c1.*10 seeds can miss an event that hits up to 31% of all runs/);
});

it("calls two goals of 0 equivalent, and lets the changes of leader break the tie", async () => {
  expect((await raced(2, () => ({ outage: 0 }))).answer).toContain("the configurations are equivalent");
  expect((await raced(2, (i) => ({ outage: 0, "leader-changes": i === 0 ? 9 : 0 }))).answer).toContain(
    "use c1",
  );
});

it("names both of two equivalent configurations that beat a third", async () => {
  const { answer } = await raced(3, (i, _, seed) => ({ outage: i === 2 ? 9 : 1 + ((i + seed) % 2) / 10 }));
  expect(answer).toMatch(/use (c0 or c1|c1 or c0):/);
});

it.each([
  [1.3, [40, 10]],
  [3, [10, 10]],
])("gives only the winner the seeds that a limit of %d takes", async (limit, seeds) => {
  const draw = (i: number) => ({ outage: 1 + i, "leader-changes": 1 });
  expect(seedsOf(await raced(2, draw, { limits: { "leader-changes": limit } }))).toEqual(seeds);
});
