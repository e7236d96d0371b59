/** What a store's hunt gets for its budget. The results and their times are invented, and no plan is run. */
import { expect, it } from "vitest";
import { caveatsOf } from "../../../reports/scope/decisive.ts";
import { builtins } from "../../registry.ts";
import { WHOLE } from "../../settings/shard.ts";
import { spaceOf } from "../space/space.ts";
import { SCRIPTED } from "./evidence.ts";
import { Forecast } from "./forecast.ts";
import { Hunter } from "./hunter.ts";
import { summarize } from "./summary.ts";

const space = spaceOf({ system: "raftkv", workload: "register", nodes: 3 }, builtins);
const passed = (seconds: number) => ({
  validity: "valid",
  summary: "",
  workload: "register",
  cpuSeconds: seconds,
  isHit: true,
  counts: { operations: 10, succeeded: 10, events: 100_000 * seconds, virtualSeconds: 1 },
  faults: [{ fault: "kill", starts: 1, hits: 1 }],
  scope: { checked: [], notCompared: [], notTried: [] },
  ...{ violations: [], successes: {}, points: [], features: [] },
});

/** A script takes a second, and a random run `perRound` seconds. */
async function hunted(budget: number, perRound: number, ofScript = {}, ofRound = {}) {
  const hunter = new Hunter(space, 1, undefined, undefined, { shard: WHOLE, budget });
  const forecast = new Forecast(hunter, budget, 1);
  const [order, estimates] = [[] as string[], [] as { at: number; seconds: number }[]];
  let seconds = 0;
  const engine = {
    executor: { run: async () => ({ ...passed(1), ...ofScript }) },
    spent: () => ({ seconds, cpuSeconds: seconds }),
    remaining: () => budget - seconds,
    record: (entry) => hunter.absorbCase(entry),
  };
  while (seconds < budget) {
    const estimate = forecast.news(seconds);
    if (estimate) estimates.push({ at: seconds, seconds: estimate.seconds });
    const task = await hunter.next(engine);
    order.push(task ? "round" : "script");
    seconds += task ? perRound : 1;
    if (task && seconds <= budget) hunter.absorb(task, { ...passed(perRound), ...ofRound });
  }
  return { ...summarize(hunter, budget), order, estimates };
}

it("is valid with scripts and three random runs, and says so early and in its scope", async () => {
  const { validity, rounds, scope, estimates } = await hunted(40, 3);
  expect({ validity, rounds }).toEqual({ validity: "valid", rounds: 3 });
  expect(caveatsOf(scope).decisive.notTried.map(({ what }) => what)).toContain(
    "more than 3 runs under random load",
  );
  expect(estimates).toEqual([{ at: 5, seconds: 33 }]);
});

it.each([
  ["reach no verdict", { validity: "unknown" }],
  ["miss a step", { isHit: false }],
  ["have no fault that takes effect", { faults: [{ fault: "kill", starts: 1, hits: 0 }] }],
  ["have no operation served", { counts: { ...passed(1).counts, succeeded: 0 } }],
])("does not count scripts that %s", async (_, ofScript) => {
  const { validity, reason } = await hunted(40, 6, ofScript);
  expect([validity, reason]).toEqual(["unknown", expect.stringContaining("of the 10 checked")]);
});

it("is never valid by scripts alone, and goes on with them if its random runs stay undecided", async () => {
  const { validity, order } = await hunted(80, 4, {}, { validity: "unknown" });
  expect(validity).toBe("unknown");
  expect(order.filter((kind) => kind === "round")).toHaveLength(6);
});

it("blames the time if its only random run was undecided", async () => {
  const { reason } = await hunted(20, 4, {}, { validity: "unknown" });
  expect(reason).toMatch(/after 0 of the 5 checked .* beside 16 scripts; use --budget/);
});

it("keeps its order until half of its budget is spent", async () => {
  const [short, long] = [await hunted(70, 8), await hunted(90, 8)];
  expect(short.validity).toBe("valid");
  expect(short.order.slice(0, 28)).toEqual(long.order.slice(0, 28));
  expect(short.order.slice(0, 31)).not.toEqual(long.order.slice(0, 31));
});

it.each([
  [6, 2],
  [20, 3],
  [30, 6],
  [45, 15],
])("names a budget that will do, after %i s with random runs of %i s", async (budget, perRound) => {
  const { validity, reason, estimates } = await hunted(budget, perRound);
  expect(validity).toBe("unknown");
  expect(estimates.at(-1).seconds).toBeGreaterThan(budget);
  const [, amount, unit] = /--budget (\d+)([sm])/.exec(reason);
  const advised = Number(amount) * (unit === "m" ? 60 : 1);
  expect(advised).toBeLessThanOrEqual(3 * (SCRIPTED.scripts + SCRIPTED.rounds * perRound));
  expect((await hunted(advised, perRound)).validity).toBe("valid");
});
