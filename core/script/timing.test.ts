import { expect, it } from "vitest";
import { pausesOf } from "./timing.ts";

const WRITE = { f: "write" };
const CUT = { fault: "partition", target: "leader" };
const HEAL = { heal: "all" };

const overSeeds = (scriptSteps, more = {}, length = 10) =>
  Array.from({ length }, (_, i) =>
    pausesOf({ seed: 100 + i, scriptSteps, scriptTiming: "varied", availability: {}, ...more }),
  );

it("gives each seed its own settling time, but starts a few seeds at once", () => {
  const times = overSeeds([WRITE, CUT], {}, 64).map(({ settling }) => settling);
  expect(new Set(times.filter((time) => time > 0)).size).toBe(56);
});

it.each(["exact", undefined])("adds no pause if the timing is %s", (scriptTiming) => {
  for (const pauses of overSeeds([WRITE, CUT], { scriptTiming }))
    expect(pauses).toEqual({ settling: 0, before: [] });
});

it("does not let a script miss the first election if it waits for that event", () => {
  expect(overSeeds([{ until: "become-leader" }, CUT]).filter(({ settling }) => settling > 0)).toEqual([]);
});

it.each([
  ["faults and heals after calls", [WRITE, CUT, WRITE, HEAL, WRITE], {}, [1, 3]],
  ["a fault after a condition", [{ until: "leader" }, CUT, CUT], {}, [1]],
  ["a stated wait", [WRITE, { wait: 0 }, CUT], {}, []],
  ["a later time", [WRITE, CUT, { ...WRITE, at: 1 }], {}, []],
  ["a later expectation", [WRITE, CUT, { f: "read", expect: null }], {}, []],
  ["a fault with a duration", [WRITE, { ...CUT, duration: 1 }, WRITE, CUT], {}, [1]],
  ["a limit on outages", [WRITE, CUT, WRITE, HEAL], { availability: { outage: 1 } }, [1]],
  ["a limit on faults", [WRITE, CUT, WRITE, HEAL], { maxFaultDuration: 1 }, [1]],
  ["an event", [WRITE, CUT, { until: "become-leader" }, CUT], {}, []],
])("pauses only where the timing is open: %s", (_, steps, more, positions) => {
  const all = overSeeds(steps, more);
  expect([...steps.keys()].filter((i) => all.some(({ before }) => before[i] > 0))).toEqual(positions);
});
