import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { checksIn, DOWNLOADS, formatCosts, parseCosts, STEPS, TABLE } from "./costs.ts";
import {
  affected,
  cpuMinutes,
  full,
  gate,
  isInRealTime,
  MAX_FULL_CPU_MINUTES,
  MAX_GATE_MINUTES,
  MAX_SHARD_MINUTES,
  minutes,
  SHARDS,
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
    const readme = ["tests/docs/readme.real.test.ts", "tests/docs/readme.simulated.test.ts"];
    expect(names(own)).toEqual(expect.arrayContaining([...STEPS, ...readme]));
  });

  it("keeps the full tier within its budget", () => {
    expect(cpuMinutes(full(checks))).toBeLessThanOrEqual(MAX_FULL_CPU_MINUTES);
  });

  it("leaves out of the full tier exactly the laws that have a long form", () => {
    const left = names(checks).filter((name) => !names(full(checks)).includes(name));
    const laws = names(checks).filter((name) => name.startsWith("tests/laws/"));
    expect(left).toEqual(laws.filter((name) => read(name).includes("cases({")));
  });

  it("is run whole by the workflow's shards, each within its budget", () => {
    const listed = parse(read(".github/workflows/ci.yaml")).jobs.full.strategy.matrix.shard;
    expect(listed).toEqual(listed.map((_, i) => `${i + 1}/${SHARDS}`));
    expect(listed).toHaveLength(SHARDS);
    const parts = shards(full(checks), SHARDS);
    expect(names(parts.flat())).toEqual(names(full(checks)));
    expect(Math.max(...parts.map(minutes))).toBeLessThanOrEqual(MAX_SHARD_MINUTES);
  });

  it.each([2, 3, SHARDS, 20])("has the tests in real time in shards of their own, of %i", (count) => {
    const parts = shards(checks, count);
    expect(parts.map((part) => new Set(part.map(isInRealTime)).size)).toEqual(Array(count).fill(1));
    expect(names(parts.flat())).toEqual(names(checks));
  });

  it("names only folders and files that exist", () => {
    const folders = checks.flatMap(({ sees = [] }) => sees);
    expect(folders.filter((folder) => !existsSync(join(root, folder)))).toEqual([]);
  });

  it("is written as it is read", () => {
    expect(new Set(parseCosts(formatCosts(checks)))).toEqual(new Set(checks));
  });
});

it.each([
  ["a gaet 1 1 -", /a: the tier/],
  ["a gate 1 -", /a: cpu and wall/],
  ["a gate 1 1 etcd", /a: it can need only/],
  ["a gate 1 1 - -", /a: only sees/],
  ["a gate 1 1 - core src", /a: only sees/],
])("refuses the row %s", (row, reason) => {
  expect(() => table(row)).toThrow(reason);
});

describe("the estimate", () => {
  const added = (rows) => minutes(table(rows)) - minutes([]);
  /** What a minute of computing on both cores takes. */
  const busy = added("unit gate 120 60");

  it.each([
    ["steps share two cores", "lint gate 60 60\nunit gate 180 99", 2 * busy],
    ["one file gets one core", "a.simulated.test.ts gate 240 999", 4 * busy],
    [
      "simulations wait for real files",
      "a.real.test.ts gate 6 120\na.simulated.test.ts gate 60 60",
      2 + busy,
    ],
    ["three real files wait at once", "a.real.test.ts gate 1 60\n".repeat(6), 2],
    ["a timed file runs alone", "a.real.test.ts gate 6 120 idle\nb.real.test.ts gate 6 60", 3],
  ])("knows that %s", (_, rows, wanted) => {
    expect(added(rows)).toBeCloseTo(wanted);
  });
});

describe("a change", () => {
  const checks = table(`core/own.simulated.test.ts gate 600 600 -
    core/thorough.simulated.test.ts full 1 1 -
    core/script/beside.simulated.test.ts full 5 5 -
    src/cheap.simulated.test.ts full 20 20 - core/script
    src/dear.simulated.test.ts full 30 30 - nemesis,core/script
    src/file.simulated.test.ts full 40 40 - core/script/cast.ts
    src/raft.simulated.test.ts full 50 50 - protocols/raft`);
  const short = ({ name }) => /(\w+)\.\w+\.test/.exec(name)[1];
  const seeing = (paths, latest = []) => affected(checks, { base: "", paths, latest }).map(short);

  it.each([
    ["core/script/player.ts", ["cheap", "dear", "beside", "thorough"]],
    ["core/script/cast.ts", ["file", "cheap", "dear", "beside", "thorough"]],
    ["core/scripts/a.ts", ["thorough"]],
    ["core.ts", []],
    ["src/dear.simulated.test.ts", ["dear"]],
    ["core/script/player.test.ts", ["thorough"]],
  ])("of %s affects %j, in that order", (path, wanted) => {
    expect(seeing([path])).toEqual(wanted);
  });

  it("prefers its latest part only among the tests that are equally near", () => {
    const paths = ["core/script/player.ts", "protocols/raft/rules.ts"];
    expect(seeing(paths)).toEqual(["cheap", "dear", "raft", "beside", "thorough"]);
    expect(seeing(paths, paths.slice(1))).toEqual(["raft", "cheap", "dear", "beside", "thorough"]);
  });
});

it("the gate adds the wanted files in their order, if they fit and need no download", () => {
  const [own, ...wanted] = table(`unit gate 100 100 -
    huge.simulated.test.ts full 300 300 -
    first.real.test.ts full 30 70 -
    second.simulated.test.ts full 60 60 -
    unmeasured.simulated.test.ts full 0 0 -
    fetched.simulated.test.ts full 1 1 emulators
    cheap.simulated.test.ts full 10 10 -`);
  expect(gate([own, ...wanted], wanted)).toEqual([own, wanted[1], wanted[5]]);
});
