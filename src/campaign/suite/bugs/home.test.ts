import { expect, it } from "vitest";
import { homeOf, settingsFor, standInsFor, withPlantedBug } from "./home.ts";

const cell = (id, options = {}) => {
  const given = { system: "kv", workload: "register", kv: options };
  return { id, plan: given, given };
};
const SEEN = ["kv.cache=true"];
const record = {
  system: "kv",
  backend: "simulated",
  plans: [{ workload: "register" }],
  patterns: [{ settings: SEEN }],
  suite: { file: "suite.yaml", cell: "cached", set: [], beside: ["plain"] },
};
const plain = cell("plain", { cache: false });

it.each([
  ["the test that found it, after a fix of its option", [plain, cell("cached")], "cached"],
  ["that test under a new name", [plain, cell("renamed")], "renamed"],
  ["another test that still has the option", [cell("cached"), cell("plain", { cache: true })], "plain"],
  ["no test if only its neighbour is left", [plain], undefined],
  ["no test if only its neighbour is left, under a new name", [cell("renamed")], undefined],
  ["that test, if both have new names", [cell("renamed"), cell("other", { cache: false })], "renamed"],
])("the script of a bug gets the settings of %s", (_, cells, id) => {
  expect(homeOf(record, cells, cells)?.id).toBe(id);
});

it("takes no later test with other faults for the deleted test", () => {
  const cells = [plain, cell("later")];
  expect(homeOf({ ...record, foundBy: { limits: { faults: ["kill"] } } }, cells, cells)).toBeUndefined();
});

it("keeps the options of a deleted test, whatever the other tests set", () => {
  expect(settingsFor(record, undefined, [plain], SEEN).kv).toEqual({ cache: true });
  expect(settingsFor(record, undefined, [plain], []).kv).toEqual({ cache: false });
});

it.each([
  ["is still there", { cached: ["partition"], other: ["power"] }, undefined],
  ["has a new name", { net: ["partition"], crashes: ["kill", "power"] }, ["crashes"]],
  ["may be either of two", { hunt: undefined, crashes: ["power"] }, ["hunt", "crashes"]],
  ["is gone", { net: ["partition"] }, []],
])("names the tests that have to list a bug as known if its test %s", (_, tests, ids) => {
  const cells = Object.entries(tests).map(([id, faults]) => ({ ...cell(id), plan: { faults } }));
  const bug = { ...record, plans: [{ workload: "register", faults: ["power"] }] };
  for (const origin of ["suite.yaml", "renamed.yaml"])
    expect(standInsFor(bug, cells, origin)?.map(({ id }) => id)).toEqual(ids);
});

it.each([
  ["plants it", { bug: "lag" }, [], "lag"],
  ["plants it and expects another failure", { bug: "lag" }, ["logs: fatal"], "lag"],
  ["plants it and expects its failure", { bug: "lag" }, ["revisions: stale read"], undefined],
  [
    "plants it under another workload, which expects a failure",
    { bug: "lag", workload: "set" },
    ["set: lost"],
    undefined,
  ],
  ["plants another bug", { bug: "other" }, [], undefined],
])("the planted bug of a script, if only a test beside its own %s", (_, given, known, bug) => {
  const planted = { ...record, patterns: [{ signature: "revisions: stale read", settings: ["bug=lag"] }] };
  expect(withPlantedBug({}, planted, [{ id: "two", plan: given, given, known }]).bug).toBe(bug);
});
