import { expect, it } from "vitest";
import { figuresOf } from "./figures.ts";
import { outagesByFault, withLimitOnLongestOutage } from "./outages.ts";
import { rate } from "./rate.ts";
import { parseStudy } from "./study.ts";

const studyOf = (fields) =>
  withLimitOnLongestOutage(
    parseStudy({ name: "s", question: "?", settings: { a: {}, b: {} }, metrics: ["outage"], ...fields }, "s"),
  );

/** A run with these outages, one for each entry of its schedule. */
function run(lengths, seed = 0) {
  const mean = lengths.reduce((sum, each) => sum + each) / lengths.length;
  return {
    seed,
    validity: "valid",
    summary: "",
    figures: { outage: { value: mean }, "longest-outage": { value: Math.max(...lengths) } },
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
  const { figures } = figuresOf(["longest-outage"], [run([0.5]), run([1.6]), run([0.5])]);
  expect(figures["longest-outage"]).toMatchObject({ value: 1.6, low: 1.6 });
});

it("the typical outage of a fault is the median of its injections", () => {
  const all = [run([1, 1]), run([1, 2]), run([1, 7])].flatMap(({ outages }) => outages);
  expect(outagesByFault(all)).toMatchObject([
    { fault: "kill", entry: 0, injections: 3, typical: 1, longest: 1 },
    { fault: "kill", entry: 1, injections: 3, typical: 2, longest: 7 },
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
  expect(rated.map(({ standing }) => standing)).toEqual(["best", "worse"]);
});

it("the typical outage of a fault is a lower bound if its unfinished outages can raise it", () => {
  const isBound = (...unfinished: number[]) =>
    outagesByFault(
      [1, 2, 3].map((seconds) => ({ fault: "kill", seconds, isLowerBound: unfinished.includes(seconds) })),
    )[0].isTypicalLowerBound;
  expect([isBound(), isBound(3), isBound(1)]).toEqual([undefined, undefined, true]);
});
