/** A study claims no more than its runs prove. */
import { expect, it } from "vitest";
import type { Figure } from "../../../metrics/metric.ts";
import type { LoadFigures } from "../load/profile.ts";
import { rate } from "../rate.ts";
import type { Measured } from "../rated.ts";
import { remarksOn } from "../remarks.ts";
import { parseStudy } from "../study.ts";
import { shortageOf } from "./out-of-time.ts";

const LOAD: LoadFigures = {
  ...{ rate: 20, clients: 6, timeout: 5, requests: 100, isOpenLoop: true },
  ...{ lost: 0, rejected: 0, waited: 0, heldBack: 0 },
};

function runsOf(setting: string, metric: string, sample: Figure, load: LoadFigures = LOAD): Measured {
  const readings = Array.from({ length: 40 }, (_, seed) => ({
    ...{ seed, validity: "valid" as const, summary: "", load, fingerprint: `${setting} ${seed}` },
    figures: { [metric]: { ...sample, value: sample.value * (1 + seed / 4_000) } },
  }));
  return { network: "lan", setting, plan: {}, readings };
}

it.each<[number, boolean, boolean | undefined]>([
  [0.5, true, false],
  [2, true, undefined],
  [0.5, false, false],
  [2, false, true],
])("a limit of %d s on an outage of 1.1 s (unfinished: %s) is kept: %s", (limit, isUnfinished, isKept) => {
  for (const metric of ["longest-outage", "mean-outage", "failover"]) {
    const fields = { settings: { a: {} }, metrics: [metric], limits: { [metric]: limit } };
    const study = parseStudy({ name: "s", question: "?", ...fields }, "s");
    const figure = { value: 1.1, ...(isUnfinished && { isUnfinished }) };
    const [own] = rate(study, [runsOf("a", metric, figure)], false);
    expect(own?.keepsLimits, metric).toBe(isKept);
  }
});

it("one unfinished run keeps a mean from winning, and from keeping a limit", () => {
  const fields = { name: "s", question: "?", settings: { a: {}, b: {} }, metrics: ["failover"] };
  const [a, b] = [runsOf("a", "failover", { value: 1 }), runsOf("b", "failover", { value: 2 })];
  Object.assign(a.readings[0].figures.failover, { isUnfinished: true });
  const rated = (more: object) => rate(parseStudy({ ...fields, ...more }, "s"), [a, b], false);
  expect(rated({ goal: "failover" })[1].standing).toBe("undecided");
  expect(rated({ limits: { failover: 5 } }).map(({ keepsLimits }) => keepsLimits)).toEqual([undefined, true]);
});

it.each([
  [1_000, "undecided", 1],
  [200, "as good", 0],
])("values of retry.after with a p99 of %i ms are %s if clients move on", (value, standing, remarks) => {
  const settings = { a: { "retry.after": 0.1 }, b: { "retry.after": 3 } };
  const study = parseStudy(
    { name: "s", question: "?", settings, metrics: ["latency-p99"], goal: "latency-p99" },
    "s",
  );
  const all = ["a", "b"].map((name) => runsOf(name, "latency-p99", { value }, { ...LOAD, retried: 0.1 }));
  const rated = rate(study, all, false);
  expect(rated[1]?.standing).toBe(standing);
  expect(remarksOn(study, rated)).toHaveLength(remarks);
});

it("advises a budget for the runs until the next look", () => {
  expect(shortageOf({ done: 60, needed: 90, secondsPerRun: 0.4 })).toContain("--budget 50s");
});
