import { expect, it } from "vitest";
import { scriptSettings } from "./own-test.ts";

const cell = (id, settings = {}, known = []) => {
  const given = { system: "kv", workload: "register", ...settings };
  return { id, plan: given, given, known };
};
const CACHE = { kv: { cache: true } };
const NO_CACHE = { kv: { cache: false } };
const RECORD = {
  system: "kv",
  backend: "simulated",
  by: "suite",
  plans: [{ workload: "register" }],
  patterns: [{ signature: "revisions: stale read", settings: ["bug=lag", "kv.cache=true"] }],
  suite: { file: "suite.yaml", cell: "own", set: [] },
};

function givenBy(cells, { base = {}, assignments = [], ...fields } = {}) {
  return scriptSettings({ ...RECORD, ...fields }, { suite: { base }, file: "suite.yaml", cells, assignments })
    .given;
}

it.each([
  ["its own test has changed it", [cell("own", NO_CACHE)], {}, false],
  ["its own test has dropped it", [cell("own")], {}, undefined],
  ["it has moved to another test", [cell("own"), cell("other", CACHE)], {}, true],
  ["its own test is gone", [cell("renamed", NO_CACHE)], {}, true],
  ["it is that of a saved run", [cell("own", NO_CACHE)], { suite: undefined, by: "run" }, true],
  ["only the flag of a hunt has set it", [cell("own")], { suite: undefined, by: "hunt" }, undefined],
  ["a hunt and a test have set it", [cell("other", CACHE)], { suite: undefined, by: "hunt" }, true],
  ["base changes it", [cell("other", NO_CACHE)], { base: { "kv.cache": false } }, false],
  ["--set changes it", [cell("other", NO_CACHE)], { assignments: ["kv.cache=false"] }, false],
  [
    "base changes it, but not for one test",
    [cell("a", NO_CACHE), cell("b", CACHE)],
    { base: NO_CACHE },
    true,
  ],
  [
    "only another suite has it",
    [cell("own", NO_CACHE)],
    { suite: { file: "package.json", cell: "own" } },
    undefined,
  ],
])("the option that a script was seen with, if %s", (_, cells, rest, cache) => {
  expect(givenBy(cells, rest).kv?.cache).toBe(cache);
});

it.each([
  ["plants it", { bug: "lag" }, [], "lag"],
  ["plants it and expects another failure", { bug: "lag" }, ["logs: fatal"], "lag"],
  ["plants it and expects its failure", { bug: "lag" }, ["revisions: stale read"], undefined],
  ["expects a failure of another workload", { bug: "lag", workload: "set" }, ["set: lost"], undefined],
  ["plants another bug", { bug: "other" }, [], undefined],
])("the planted bug of a script, if only another test %s", (_, settings, known, bug) => {
  for (const own of [[cell("own")], []])
    expect(givenBy([...own, cell("two", settings, known)]).bug).toBe(bug);
});

it("a script on real nodes runs where the tests of its backend run", () => {
  const ssh = { hosts: ["a"] };
  expect(givenBy([cell("renamed", { place: "ssh", ssh })], { backend: "ssh" })).toMatchObject({
    place: "ssh",
    ssh,
  });
});
