import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { checksIn, DOWNLOADS, formatCosts, parseCosts, STEPS, TABLE } from "./costs.ts";
import {
  cpuMinutes,
  gate,
  MAX_FULL_CPU_MINUTES,
  MAX_GATE_MINUTES,
  MAX_SHARD_MINUTES,
  minutes,
  shards,
} from "./tiers.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const read = (path) => readFileSync(join(root, path), "utf8");
const names = (checks) => checks.map(({ name }) => name).sort();
const table = (rows) => parseCosts(`header\n${rows}`);

describe(TABLE, () => {
  const checks = parseCosts(read(TABLE));
  const own = checks.filter(({ tier }) => tier === "gate");

  it("has one measured row for each check, which .ci/run FILE writes", () => {
    expect(names(checks.filter(({ wallSeconds }) => wallSeconds > 0))).toEqual(checksIn(root));
  });

  it("keeps the gate within its budget", () => {
    expect(minutes(own)).toBeLessThanOrEqual(MAX_GATE_MINUTES);
    expect(names(own.filter(({ needs }) => needs.some((need) => DOWNLOADS.includes(need))))).toEqual([]);
  });

  it("keeps the steps, the demo and the README's run in containers in the gate", () => {
    const readme = ["src/docs/readme.real.test.ts", "src/docs/readme.simulated.test.ts"];
    expect(names(own)).toEqual(expect.arrayContaining([...STEPS, ...readme]));
  });

  it("keeps the full tier within its budget", () => {
    expect(cpuMinutes(checks)).toBeLessThanOrEqual(MAX_FULL_CPU_MINUTES);
  });

  it("is run whole by the workflow's shards, each within its budget", () => {
    const listed = parse(read(".github/workflows/ci.yaml")).jobs.full.strategy.matrix.shard;
    expect(listed).toEqual(listed.map((_, i) => `${i + 1}/${listed.length}`));
    const parts = shards(checks, listed.length);
    expect(names(parts.flat())).toEqual(names(checks));
    expect(Math.max(...parts.map(minutes))).toBeLessThanOrEqual(MAX_SHARD_MINUTES);
  });

  it("names only folders that exist", () => {
    const folders = checks.flatMap(({ sees = [] }) => sees);
    expect(folders.filter((folder) => !existsSync(join(root, folder)))).toEqual([]);
  });

  it("is written as it is read", () => {
    expect(new Set(parseCosts(formatCosts(checks)))).toEqual(new Set(checks));
  });
});

it.each([
  ["a gaet 1 1 - -", /a: the tier/],
  ["a gate 1 - -", /a: cpu and wall/],
  ["a gate 1 1 etcd -", /a: it can need only/],
  ["a gate 1 1 - --output=x", /a: passed/],
])("refuses the row %s", (row, reason) => {
  expect(() => table(row)).toThrow(reason);
});

it.each([
  ["steps share two cores", "lint gate 60 60\nunit gate 180 99", 2],
  ["one file gets one core", "a.simulated.test.ts gate 240 999", 4],
  [
    "simulations fill the waits of real files",
    "a.real.test.ts gate 6 120\na.simulated.test.ts gate 60 60",
    2,
  ],
  ["three real files wait at once", "a.real.test.ts gate 1 60\n".repeat(6), 2],
  ["a timed file runs alone", "a.real.test.ts gate 6 120 idle\na.simulated.test.ts gate 60 60", 3],
])("estimates that %s", (_, rows, wanted) => {
  expect(minutes(table(rows))).toBe(wanted);
});

describe("the gate adds", () => {
  const checks = table(`unit gate 600 300 - aa
    core/dear.simulated.test.ts full 120 120 - aa
    core/medium.simulated.test.ts full 100 100 - aa
    core/cheap.simulated.test.ts full 30 30 - aa
    core/unmeasured.simulated.test.ts full 0 0 - -
    core/fetched.simulated.test.ts full 1 1 nodes aa
    src/later.simulated.test.ts full 1 1 - bb nemesis,core/raft`);
  const added = (changes) =>
    names(gate(checks, (commit) => changes[commit])).filter((name) => name !== "unit");

  it("nothing that has passed since its folder changed", () => {
    expect(added({ aa: ["src/a.ts", "core.ts"], bb: [] })).toEqual([]);
  });

  it("the cheapest files of a changed folder that fit, and need no download", () => {
    expect(added({ aa: ["core/deep/a.ts"], bb: [] })).toEqual([
      "core/cheap.simulated.test.ts",
      "core/medium.simulated.test.ts",
    ]);
  });

  it("a file that names a changed folder", () => {
    expect(added({ aa: [], bb: ["core/raft/rules.ts"] })).toEqual(["src/later.simulated.test.ts"]);
    expect(added({ aa: [], bb: ["core/rafters/a.ts"] })).toEqual([]);
  });

  it("a file whose commit the clone lacks", () => {
    expect(added({ aa: [] })).toEqual(["src/later.simulated.test.ts"]);
  });
});
