import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { suiteOf } from "./named.ts";
import { cellsOf, parseSuite } from "./suite.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-suite-"));
afterAll(() => rmSync(home, { recursive: true }));

const script = [{ f: "write" }];
const cellsIn = (base: object, matrix: object) =>
  cellsOf(parseSuite({ name: "s", base, matrices: [{ name: "m", ...matrix }] }, "s.yaml"), () => {});

it("a suite reads the folder beside its file, and its stored form needs no file", () => {
  mkdirSync(join(home, "kept"));
  writeFileSync(join(home, "kept/a.yaml"), "{ failed: 3 of 4, seed: 7, script: [{ f: write }] }");
  writeFileSync(join(home, "s.yaml"), "{ name: s, matrices: [{ name: m, scenarios: kept }] }");
  const stored = JSON.stringify(suiteOf(join(home, "s.yaml"), {}, builtins));
  rmSync(join(home, "kept"), { recursive: true });
  expect(cellsOf(parseSuite(JSON.parse(stored), "suite.json"), () => {})).toMatchObject([
    { id: "m: kept/a.yaml", plan: { seed: 7, script }, scenario: { rate: { failed: 3, runs: 4 } } },
  ]);
  expect(() => suiteOf(join(home, "s.yaml"), {}, builtins)).toThrow("no such scenario file or folder");
});

it("a scenario takes the suite's system and backend, but not its load", () => {
  const tested = { place: "processes", bug: "vote-twice" };
  const base = {
    ...tested,
    workload: "set",
    faults: "kill",
    "raftkv.preVote": false,
    "raftkv.checkQuorum": true,
  };
  const scenarios = { own: { script, raftkv: { checkQuorum: false } }, other: { script, system: "etcd" } };
  expect(cellsIn(base, { scenarios }).map(({ plan }) => plan)).toEqual([
    { ...tested, script, raftkv: { preVote: false, checkQuorum: false } },
    { place: "processes", script, system: "etcd" },
  ]);
});

it("its matrix overrides and varies the right form", () => {
  const forms = { broken: { settings: { bug: "vote-twice" } }, right: { settings: { rate: 5 } } };
  const matrix = { scenarios: { a: { script, nodes: 3, timeout: 1, ...forms } }, base: { timeout: 2 } };
  const plan = { script, rate: 5, timeout: 2, failFast: false };
  expect(cellsIn({}, { ...matrix, vary: { nodes: [4, 5] } }).map(({ id, plan }) => [id, plan])).toEqual([
    ["m: a nodes=4", { ...plan, nodes: 4 }],
    ["m: a nodes=5", { ...plan, nodes: 5 }],
  ]);
});

it("a scenario without a right form is left out, with its reason", () => {
  const scenarios = { a: { script, broken: {}, right: { none: "it is by design" } } };
  expect(cellsIn({}, { scenarios })[0]?.impossible).toContain("it is by design");
});

it.each([
  [{ scenarios: "folder" }, "names no files"],
  [{ scenarios: {} }, "name a file or a folder"],
  [{ scenarios: { a: { script } }, hunt: true }, "both hunt and scenarios"],
  [{ scenarios: { a: { script } }, base: { seed: 1 } }, "seed: a suite sets it"],
])("the matrix %j is refused", (matrix, message) => {
  expect(() => cellsIn({}, matrix)).toThrow(message);
});
