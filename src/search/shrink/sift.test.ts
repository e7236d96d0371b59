import { expect, it } from "vitest";
import { History } from "../../../core/history/history.ts";
import { NEMESIS } from "../../../core/history/op.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { hastened, swapped } from "./replay.ts";
import { Shrinking } from "./shrinking.ts";
import { sift } from "./sift.ts";

it.each([1, 2, 3, 4])("finds the needed calls for the cost of a few whole runs (seed %i)", async (seed) => {
  const random = seededRandom(seed);
  const script = Array.from({ length: 400 }, (_, id) => ({
    at: id / 10,
    value: { id },
    ...(id % 2 === 0 ? { f: "start-snapshot" } : { f: "write", thread: 0, key: `r${id % 3}` }),
  }));
  const witness = [381, 399];
  const needed = [300 + random.below(80), 381, 382 + random.below(17), 399];
  let cost = 0;
  const run = async (plan) => {
    cost += plan.script.length;
    const events = plan.script.flatMap(({ at, thread: process = NEMESIS, ...call }) =>
      ["invoke", "ok"].map((type) => ({ time: at * SECOND, process, type, ...call })),
    );
    const indexOf = (id) => events.findIndex(({ value }) => value.id === id);
    const validity = needed.every((id) => indexOf(id) >= 0) ? "invalid" : "valid";
    const anomalies = [{ name: "lost", guarantee: "g", witness: witness.map(indexOf) }];
    const verdicts = [{ checker: "register", validity, anomalies }];
    return {
      history: new History(events.map((event, index) => ({ ...event, index }))),
      result: { validity, counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts },
    };
  };
  const [plan, failure] = [parsePlan({ script }), { checker: "register", anomaly: "lost" }];
  const first = { plan, failure, run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => 0, costly: true }, [failure], first);
  await sift(shrinking);
  expect(shrinking.plan.script.map(({ value }) => value.id)).toEqual(needed);
  expect(cost).toBeLessThan(6 * script.length);
});

it("adds the final reads if only they give the failure its name", async () => {
  const script = Array.from({ length: 20 }, (_, at) => ({ at, thread: 0, f: "add", value: at }));
  const run = async (plan) => {
    const name = plan.script.at(-1)?.f === "conclude" ? "stale read" : "lost element";
    const validity = plan.script.some(({ value }) => value === 19) ? "invalid" : "valid";
    const verdicts = [{ checker: "set", validity, anomalies: [{ name, guarantee: "g", witness: [] }] }];
    return {
      history: new History([]),
      result: { counts: { events: 1 }, nodeEnds: [], phases: {}, verdicts },
    };
  };
  const [plan, failure] = [parsePlan({ script }), { checker: "set", anomaly: "stale read" }];
  const first = { plan, failure, run: await run(plan) };
  const shrinking = new Shrinking({ run, spent: () => 0, costly: true }, [failure], first);
  await sift(shrinking);
  expect(shrinking.plan.script.map(({ f }) => f)).toEqual(["add", "conclude"]);
});

const OUTAGE = [
  { at: 40, f: "start-partition", value: { shape: "n1|n2,n3" } },
  { at: 50, f: "heal-partition", value: null },
  { at: 60, thread: 3, f: "read", value: null },
];

it("cuts the pauses of a script, but not its outages", () => {
  expect(hastened(OUTAGE, 1, 3).map(({ at }) => at)).toEqual([4, 14, 17]);
});

it("lets two nodes exchange their faults and their clients", () => {
  const [start, , read] = swapped(OUTAGE, "n1", "n3", parsePlan({ nodes: 3, concurrency: 6 }));
  expect([start.value.shape, read.thread]).toEqual(["n3|n2,n1", 5]);
});
