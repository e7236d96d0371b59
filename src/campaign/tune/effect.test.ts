import { expect, it } from "vitest";
import { conclude } from "./conclusion.ts";
import { parseStudy } from "./study.ts";

/** Configurations with the same letter in `runs` have run alike. Without letters, they have run on processes. */
function concluded(fields, runs = "", outages = [1, 1]) {
  const study = parseStudy(
    { name: "s", question: "?", metrics: ["outage"], goal: "latency", ...fields },
    "s",
  );
  const measured = Object.keys(study.settings).map((setting, i) => ({
    network: "lan",
    setting,
    plan: runs === "" ? { place: "processes" } : {},
    readings: Array.from({ length: 40 }, (_, seed) => ({
      ...{ seed, validity: "valid", summary: "", fingerprint: runs[i] && runs[i] + seed },
      figures: { latency: { value: 100 + seed }, outage: { value: (outages[i] ?? 1) * (1 + seed) } },
    })),
  }));
  return conclude(study, measured);
}

it.each([
  ["no value has an effect", { vary: { a: [1, 2, 3] } }, "xxx", ["a"]],
  ["one value has an effect", { vary: { a: [1, 2, 3] } }, "xyy", undefined],
  ["one of two settings has an effect", { vary: { a: [1, 2], b: [1, 2] } }, "xxyy", ["b"]],
  ["a setting has an effect only beside another", { vary: { a: [1, 2], b: [1, 2] } }, "xxyz", undefined],
  ["a named configuration runs like the base", { settings: { p: {}, q: { k: { a: 1 } } } }, "xx", ["k.a"]],
  [
    "two settings change together",
    { settings: { p: { a: 1, b: 1 }, q: { a: 2, b: 2 }, r: { a: 3, b: 3 } } },
    "xxy",
    undefined,
  ],
  ["the configurations are the same", { settings: { p: {}, q: {} } }, "xx", []],
])("names the settings without an effect if %s", (_, fields, runs, settings) => {
  expect(concluded(fields, runs).vacuous?.settings).toEqual(settings);
});

it.each([
  ["p", [1, 1, 9]],
  ["r", [9, 9, 1]],
])("recommends %s beside a configuration whose setting had no effect", (best, outages) => {
  const settings = { q: { k: { a: 1 } }, p: {}, r: { b: 1 } };
  const { vacuous, answer, rated } = concluded({ settings, goal: "outage" }, "xxy", outages);
  expect([vacuous, rated[0].incomplete]).toEqual([undefined, "k.a had no effect on any run"]);
  expect(answer).toContain(`use ${best}:`);
});

it("calls only those configurations equivalent that ran differently", () => {
  const { rated } = concluded({ vary: { a: [1, 2, 3] } }, "xxy");
  expect(rated.map(({ standing }) => standing)).toEqual(["best", "undecided", "as good"]);
});

it("recommends two configurations that ran alike if a third is worse", () => {
  const { answer } = concluded({ vary: { a: [1, 2, 3] }, goal: "outage" }, "xyy", [9, 1, 1]);
  expect(answer).toContain("use a=2 or 3");
});

it("calls no configurations equivalent that ran alike with most seeds", () => {
  const { study, rated } = concluded({ vary: { a: [1, 2] } }, "xy");
  const measured = rated.map((each, i) => ({
    ...each,
    readings: each.readings.map((reading) => ({ ...reading, fingerprint: `${reading.seed || -i}` })),
  }));
  expect(conclude(study, measured).answer).toContain("the very same run with 39 of 40 seeds");
});

it("says that real runs cannot show whether a setting was exercised, unless it changed another metric", () => {
  const vary = { "raftkv.snapshotEvery": [10, 20] };
  expect(concluded({ vary }).rated[1].standing).toBe("undecided");
  expect(concluded({ vary }).answer).toContain("cannot tell whether any run exercised raftkv.snapshotEvery");
  expect(concluded({ vary }, "", [1, 2]).rated[1].standing).toBe("as good");
  expect(concluded({ vary: { nodes: [3, 5] } }).rated[1].standing).toBe("as good");
});

it.each([
  ["never ran", [false, false], ["etcd.snapshotCount"], "measured"],
  ["ran in one configuration", [true, false], undefined, "undecided"],
  ["ran in both configurations", [true, true], undefined, "as good"],
])("rates real runs by a mechanism that %s", (_, hasRun, settings, standing) => {
  const { study, rated } = concluded({ vary: { "etcd.snapshotCount": [10, 20] } });
  const measured = rated.map((each, i) => {
    const mechanisms = [{ setting: "etcd.snapshotCount", mechanism: "snapshots", hasRun: hasRun[i] }];
    return { ...each, readings: each.readings.map((reading) => ({ ...reading, mechanisms })) };
  });
  const conclusion = conclude(study, measured);
  expect([conclusion.vacuous?.settings, conclusion.rated[1].standing]).toEqual([settings, standing]);
});
