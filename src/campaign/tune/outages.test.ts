import { expect, it } from "vitest";
import { figuresOf } from "./figures.ts";
import { outagesByFault, withLimitOnLongestOutage } from "./outages.ts";
import { rate } from "./rating/rate.ts";
import { parseStudy } from "./study.ts";

const studyOf = (fields) =>
  withLimitOnLongestOutage(
    parseStudy({ name: "s", question: "?", settings: { a: {}, b: {} }, metrics: ["outage"], ...fields }, "s"),
  );

/** A run with these outages, one for each entry of its schedule. */
function run(lengths, seed = 0) {
  const interruptions = lengths.filter(Boolean);
  const mean = interruptions.reduce((sum, each) => sum + each) / interruptions.length;
  return {
    seed,
    validity: "valid",
    summary: "",
    samples: { outage: { value: mean }, "longest-outage": { value: Math.max(...lengths) } },
    outages: lengths.map((seconds, entry) => ({ fault: "kill", entry, seconds })),
  };
}

it("a limit on outage is a limit on the longest outage, and stays so when it is read again", () => {
  const study = studyOf({ limits: { outage: "900ms", "longest-outage": 2 }, goal: "outage" });
  expect(study).toMatchObject({ goal: "outage", metrics: ["outage", "longest-outage"] });
  expect(study.limits).toEqual({ "longest-outage": 0.9 });
  expect(withLimitOnLongestOutage(study)).toEqual(study);
});

it("a study that limits the mean shows the mean once", () => {
  expect(studyOf({ limits: { "mean-outage": 1 }, goal: "outage" })).toMatchObject({
    limits: { "mean-outage": 1 },
    metrics: ["mean-outage"],
    goal: "mean-outage",
  });
});

it("the longest outage of a configuration is that of its worst run", () => {
  const { figures } = figuresOf(["longest-outage"], [run([0.5]), run([1.6]), run([0.5])], () => true);
  expect(figures["longest-outage"]).toMatchObject({ value: 1.6, low: 1.6 });
});

it("the typical outage of a fault leaves out the injections that were harmless", () => {
  const all = [run([1, 0]), run([0, 2]), run([0, 3]), run([0, 7])].flatMap(({ outages }) => outages);
  expect(outagesByFault(all)).toEqual([
    { fault: "kill", entry: 0, injections: 4, interruptions: 1, typical: 1, longest: 1 },
    { fault: "kill", entry: 1, injections: 4, interruptions: 3, typical: 3, longest: 7 },
  ]);
});

it("no configuration wins by adding a short outage to a long outage", () => {
  const measured = Object.entries({ a: 0, b: 0.3 }).map(([setting, extra]) => ({
    network: "lan",
    setting,
    plan: {},
    readings: Array.from({ length: 8 }, (_, seed) => run([1.5 + seed / 100, extra], seed)),
  }));
  const rated = rate(studyOf({ goal: "outage", seeds: 8 }), measured, false);
  expect(rated.map(({ standing }) => standing)).toEqual(["best", "doubtful"]);
});

it("a limit holds if the outages that were too brief to measure cannot have reached it", () => {
  const ratingWith = (sample) => {
    const readings = Array.from({ length: 8 }, (_, seed) => ({
      ...{ seed, validity: "valid", summary: "" },
      samples: { "longest-outage": { value: 0, isLowerBound: true, ...sample(seed) } },
    }));
    const study = studyOf({ settings: { a: {} }, limits: { outage: 2 }, seeds: 8 });
    return rate(study, [{ network: "lan", setting: "a", plan: {}, readings }], false)[0];
  };
  expect(ratingWith(() => ({ most: 0.4 }))).toMatchObject({
    keepsLimits: true,
    reason: "longest-outage 0 to 0.4 s, within the limit of 2 s",
  });
  for (const last of [{ most: 1.9 }, { most: 2.1 }, {}]) {
    const { keepsLimits, standing } = ratingWith((seed) => (seed < 7 ? { most: 0.4 } : last));
    expect([keepsLimits, standing]).toEqual([undefined, expect.stringMatching(/undecided|doubtful/)]);
  }
});

it("the typical outage of a fault is a lower bound if its rough outages can raise it", () => {
  const isBound = (...rough: number[]) =>
    outagesByFault(
      [1, 2, 3].map((seconds) => ({ fault: "kill", seconds, isLowerBound: rough.includes(seconds) })),
    )[0].isTypicalLowerBound;
  expect([isBound(), isBound(3), isBound(1)]).toEqual([undefined, undefined, true]);
});

it.each([
  [{ value: 1 }, [true, false]],
  [{ value: 1, isLowerBound: true, most: 1.5 }, [true, false]],
  [{ value: 1, isLowerBound: true, most: 3 }, [false, false]],
  [{ value: 1, isLowerBound: true }, [false, false]],
])("marks as Pareto-optimal only what is so for every value: %j against 2 s", (sample, expected) => {
  const measured = Object.entries({ a: sample, b: { value: 2 } }).map(([setting, outage]) => ({
    ...{ network: "lan", setting, plan: {} },
    readings: Array.from({ length: 8 }, (_, seed) => ({
      seed,
      validity: "valid",
      summary: "",
      samples: { outage },
    })),
  }));
  const rated = rate(studyOf({ goal: "outage", seeds: 8 }), measured, false);
  expect(rated.map(({ pareto }) => pareto)).toEqual(expected);
});
