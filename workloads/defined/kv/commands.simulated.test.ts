/** The example `cas-counter.ts` in a project with the installed package, through the commands. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { read } from "../../../tests/docs/testing/pages.ts";
import { faultline } from "../../../tests/testing/command-line.ts";
import { install, TSC } from "../../../tests/testing/installation.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-counter-"));
let main: string;
beforeAll(() => {
  main = install(home, []);
  copyFileSync(new URL("../../../examples/cas-counter.ts", import.meta.url), join(home, "counter.ts"));
  const config = 'import { counter } from "./counter.ts";\nexport default { workloads: [counter] };\n';
  writeFileSync(join(home, "faultline.config.ts"), config);
});
afterAll(() => rmSync(home, { recursive: true }));

async function cli(line: string, status: number): Promise<string> {
  const ended = await faultline(line.split(" "), home, main);
  expect(ended.status, ended.stdout + ended.stderr).toBe(status);
  return ended.stdout;
}

const OWN = "--workload cas-counter --nodes 3 --seed 1";
const BUG = "--bug compare-before-log";

it("has at most 15 lines and one import, and passes the strict type checker without a cast", () => {
  const text = readFileSync(join(home, "counter.ts"), "utf8");
  expect(text.trimEnd().split("\n").length).toBeLessThanOrEqual(15);
  expect(text.match(/\bimport\b|\bas\b|\bany\b|!|@ts-|.{111}/g)).toEqual(["import"]);
  expect(read("docs/guides/own-test.md")).toContain(text);
  const flags = "--noEmit --strict --noUncheckedIndexedAccess --module nodenext --types node counter.ts";
  const { status, stdout } = spawnSync(TSC, flags.split(" "), { cwd: home, encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});

it("passes a sweep with faults", async () => {
  await cli(`sweep ${OWN} --faults partition,kill,pause --duration 20s --trials 5 --jobs 1`, 0);
});

it("shrinks a planted bug to a script that fails again, and passes without the bug", async () => {
  const found = await cli(`run ${OWN} ${BUG} --faults none --duration 5s`, 1);
  const [, file = ""] = /Shrunk[\s\S]*--plan (\S+)/.exec(found) ?? [];
  const plan = JSON.parse(readFileSync(join(home, file), "utf8"));
  expect(plan.script.length).toBeLessThanOrEqual(5);
  expect(await cli(`run --plan ${file} --shrink-budget 0`, 1)).toMatch(/linearizab/i);
  writeFileSync(join(home, "fixed.json"), JSON.stringify({ ...plan, bug: "" }));
  await cli("run --plan fixed.json", 0);
});

it("is hunted", async () => {
  const limits = "--trials 10 --jobs 1 --shrink-budget 0";
  expect(await cli(`hunt ${OWN} ${BUG} ${limits} --store hunted`, 1)).toMatch(/linearizab/i);
  await cli(`hunt ${OWN} ${limits} --store clean`, 0);
});

it("follows a script of steps", async () => {
  const script = [
    { f: "add", expect: true },
    { fault: "kill", target: "leader" },
    { until: "writable" },
    { f: "get" },
  ];
  writeFileSync(join(home, "steps.json"), JSON.stringify({ script }));
  await cli(`run ${OWN} --plan steps.json`, 0);
});

it("has probes, which measure an outage", async () => {
  const limited = `run ${OWN} --faults kill --duration 15s --shrink-budget 0 --set availability.outage=`;
  await cli(`${limited}60`, 0);
  expect(await cli(`${limited}0.2 --set target=all`, 1)).toMatch(/availability|outage/i);
});

it("runs in a suite, and is listed", async () => {
  const base = { nodes: 3, duration: 10, faults: ["partition"] };
  const matrices = [{ name: "all", vary: { workload: ["cas-counter"] } }];
  writeFileSync(join(home, "suite.json"), JSON.stringify({ name: "own", base, matrices }));
  await cli("suite suite.json --jobs 1 --store nights", 0);
  expect(await cli("list workloads --system raftkv", 0)).toContain("cas-counter");
});
