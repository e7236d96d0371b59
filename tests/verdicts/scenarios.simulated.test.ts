/** A user's own scenarios: saved from a finding or written by hand, and run by `repro`, a suite and Vitest. */
import { spawnSync } from "node:child_process";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { blocks, read, root } from "../docs/testing/pages.ts";
import { projectsOf } from "./testing/cases.ts";

const open = projectsOf("scenarios");
const BUG = "bug=read-without-quorum";
const STALE = "linearizable: stale read";
const STALE_INDEX = "raft-invariants: read-linearizable";

/** `anomalies` are those that the runs of all forms have. */
async function repro(project: ReturnType<typeof open>, args: string) {
  const { code, out, err } = await project.run({ args: `repro ${args} --json` });
  expect(code, err).toBeLessThan(3);
  const json = JSON.parse(out);
  const forms = (json.scenarios ?? [json]).flatMap((each) => each.forms);
  const anomalies = forms.flatMap(({ verdicts }) =>
    verdicts.flatMap(({ checker, anomalies: all }) => all.map(({ name }) => `${checker}: ${name}`)),
  );
  return { code, forms, anomalies, text: err };
}

it("a file is a regression test", async () => {
  const project = open();
  const file = "scenarios/stale-read.yaml";
  expect(await repro(project, file)).toMatchObject({ code: 0, forms: [{ presence: "gone", counted: 10 }] });
  const back = await repro(project, `${file} --set ${BUG} --seed 4`);
  expect(back).toMatchObject({ code: 1, forms: [{ presence: "there", plan: { seed: 4 } }] });
  expect(back.anomalies).toContain(STALE);
  expect(await repro(project, `${file} --trials 2`)).toMatchObject({ code: 2, forms: [{ counted: 2 }] });
});

it("a script that never reaches its situation cannot tell", async () => {
  const project = open();
  const restart = {
    fault: "restart",
    target: "n1",
    value: { afterSystemCall: { name: "receive", target: "append" }, nth: 9_999 },
  };
  project.write("idle.json", { nodes: 3, script: [restart, { f: "write" }, { heal: "restart" }] });
  expect(await repro(project, "idle.json")).toMatchObject({ code: 2, forms: [{ counted: 0 }] });
});

it("a folder has the exit code of its worst file, and a bad file is refused before any run", async () => {
  const project = open();
  const other = await repro(project, "scenarios --set bug=lease-wall-clock --trials 1");
  expect([other.code, other.forms.map(({ presence }) => presence)]).toEqual([1, ["there", "unknown"]]);
  expect(other.anomalies).toContain("registry: vanished entry");
  project.write("scenarios/typo.yaml", "script: [{ fault: kil }]");
  const { code, out, err } = await project.run({ args: "repro scenarios" });
  expect([code, out, err]).toEqual([254, "", expect.stringMatching(/scenarios\/typo\.yaml: .*kill/)]);
});

it("a file may test the project's system, which a built-in scenario ignores", async () => {
  const project = open();
  project.write("system.ts", read("examples/starter-simulated/system.ts"));
  project.write("faultline.config.ts", 'import own from "./system.ts";\nexport default { systems: [own] };');
  project.write("own.yaml", "{ failed: 9 of 9, faults: none, duration: 1 }");
  expect(await repro(project, "own.yaml")).toMatchObject({
    code: 0,
    forms: [{ plan: { system: "quorum" } }],
  });
  const builtin = await repro(project, "watch-restore-synced --only broken");
  expect(builtin).toMatchObject({ code: 0, forms: [{ plan: { system: "raftkv" } }] });
  expect(builtin.anomalies).toContain("watch: missed event");
});

it("a suite's cell fails with a finding, which is saved as a test that needs no store", async () => {
  const project = open();
  const args = "suite suite.yaml --jobs 1 --shrink-budget 0";
  const { result } = await project.check({ args: `${args} --set ${BUG}`, code: 1, anomaly: STALE_INDEX });
  const [{ id, cells }] = result.tracked;
  expect(cells).toEqual(["kept: scenarios/stale-read.yaml"]);
  expect(project.read(`${result.directory}/junit.xml`)).toMatch(/stale-read\.yaml"[^>]*>\s*<failure/);
  expect(await project.run({ args: `repro ${id} --save saved/a.yaml` })).toMatchObject({ code: 0 });
  expect(await project.run({ args: `repro ${id} --save saved/a.yaml` })).toMatchObject({ code: 254 });
  rmSync(project.path("store"), { recursive: true });
  // Without a budget for shrinking, its rate rests on one run.
  project.write("saved/a.yaml", project.read("saved/a.yaml").replace("failed: 1 of 1", "failed: 20 of 20"));
  const saved = await repro(project, "saved --trials 14 --jobs 1");
  expect([saved.code, ...saved.forms.map(({ presence }) => presence)]).toEqual([0, "there", "gone"]);
  expect(saved.anomalies).toContain(STALE_INDEX);
});

it("shards and a resumed suite run the scenarios that the suite began with", async () => {
  const project = open();
  const args = "suite suite.yaml --jobs 1 --trials 2 --json";
  for (const shard of [1, 2]) await project.run({ args: `${args} --shard ${shard}/2 --store shards` });
  const { directory } = JSON.parse((await project.run({ args: `${args} --budget 1ms` })).out);
  rmSync(project.path("scenarios"), { recursive: true });
  for (const line of ["merge shards", `suite --resume ${directory} --jobs 1 --budget 10m`]) {
    const { result } = await project.check({ args: line, code: 0 });
    expect(result.cells).toMatchObject([{ state: "valid", valid: 2 }]);
  }
});

it("the guide's Vitest file has a test for each scenario", () => {
  const project = open();
  const [{ body }] = blocks(read("docs/guides/campaigns.md"), /^ts scenario test$/);
  const file = project.read("scenarios/stale-read.yaml");
  rmSync(project.path("scenarios/incident.yaml"));
  project.write("a.test.ts", body).write("scenarios/unfixed.yaml", `${file}${BUG.replace("=", ": ")}\n`);
  symlinkSync(join(root, "node_modules/vitest"), project.path("../node_modules/vitest"));
  const words = [join(root, "node_modules/vitest/vitest.mjs"), "run", "--reporter=json"];
  spawnSync(process.execPath, [...words, "--outputFile=tests.json"], { cwd: project.path() });
  expect(JSON.parse(project.read("tests.json")).testResults[0].assertionResults).toMatchObject([
    { title: "scenarios/stale-read.yaml", status: "passed" },
    { status: "failed", failureMessages: [expect.stringMatching(/Stale read.*✗.*Seed.*Report/s)] },
  ]);
});
