/** A store's finding is one short script, says only what was tested, and outlasts a partial fix. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, it, vi } from "vitest";
import { parse } from "yaml";
import { started } from "../testing/command-line.ts";
import { projectsOf, testdata } from "./testing/cases.ts";
import { PARTIAL_FIXES } from "./testing/partial-fixes.ts";
import { MISTAKES, plant } from "./testing/styled.ts";

const open = projectsOf("styled");
const CUT = { fault: "partition", target: "leader", as: "old" };
const DEPOSED = [CUT, { f: "write" }, { f: "read", on: "old" }];

function edited(edits, project = open()) {
  cpSync(testdata("styled/src"), project.path("src"), { recursive: true });
  plant(project.path(), edits);
  return project;
}

async function json(project, args) {
  const { code, out, err } = await project.run({ args: `${args} --json` });
  expect(code, err).toBeLessThan(3);
  return { code, printed: err, ...JSON.parse(out) };
}

it("a night names its fault and no needless setting, and repeats from its summary or its artifact", async () => {
  const script = [{ f: "write" }, CUT, { until: "new-leader" }, ...DEPOSED.slice(1)];
  const base = {
    system: "raftkv",
    nodes: 3,
    bug: "read-without-quorum",
    raftkv: { checkQuorum: false },
    script,
  };
  const project = open().write("night.json", { name: "night", base, matrices: [{ name: "a", seeds: 1 }] });
  const { tracked } = await json(project, "suite night.json --jobs 1 --seed 1");
  expect(tracked).toMatchObject([
    { conditions: { needed: "a partition", needless: "raftkv.checkQuorum=false" } },
  ]);

  const [summary] = project.readAll("store/suites", "summary.md");
  project.write("pasted.yaml", /```yaml\n(.*?)```/s.exec(summary)[1]);
  expect(await json(project, "repro pasted.yaml --trials 1 --store empty")).toMatchObject({ code: 1 });

  execFileSync("cp", ["-rL", "store", "downloaded"], { cwd: project.path() });
  const again = await json(
    project,
    `repro ${tracked[0].id} --store downloaded --set raftkv.checkQuorum=true`,
  );
  expect(again.presence).toBe("there");
});

it("an explored finding is saved with its read, is there after a partial fix, and gone after the full one", async () => {
  const project = edited(MISTAKES["leader-reads"]);
  const config = project.read("faultline.config.mjs");
  project.write("faultline.config.mjs", config.replace("z.object({", '$& mode: z.string().default("safe"),'));
  const { findings, printed } = await json(
    project,
    "explore --system programs --set mode=fast --seed 1 --jobs 1",
  );
  expect(printed).toMatch(/f: read, on: \w+ } {2}# returned \w+\n/);
  // Every reply leaves through that file.
  expect(printed).not.toContain("network.mjs");
  expect(printed).not.toContain("Suspect");
  const repro = `${findings[0].repro.replace("npx faultline ", "")} --jobs 1`;
  await json(project, `${repro} --save saved.yaml`);
  const { version, summary, anomaly, failed, varyTimings, foundBy, seed, ...plan } = parse(
    project.read("saved.yaml"),
  );
  expect(Object.keys(plan)).toEqual(["system", "scriptTiming", "script"]);
  expect(foundBy.cases).toBeGreaterThan(0);
  expect(plan.script).toMatchObject([
    { fault: "partition", target: "leader" },
    { f: "write" },
    { f: "read" },
  ]);

  const changed = (edits) => {
    const copy = open();
    cpSync(project.path(), copy.path(), { recursive: true, verbatimSymlinks: true });
    return edited(edits, copy);
  };
  const partly = changed(PARTIAL_FIXES["leader-reads"]["a check only for missing keys"]);
  expect(await json(partly, repro)).toMatchObject({ presence: "there", counted: 10, foundIn: "this hunt" });
  expect(await json(partly, repro)).toMatchObject({ presence: "there", foundIn: "an earlier hunt" });
  expect(await json(partly, "repro saved.yaml --jobs 1")).toMatchObject({
    code: 1,
    forms: [{ presence: "there" }],
  });
  expect(await json(changed([]), `${repro} --trials 25`)).toMatchObject({
    presence: "gone",
    hunt: { cutShort: { by: "--trials" } },
  });
});

it("a failed run is gone only after a hunt", async () => {
  const project = open().write("plan.json", { system: "raftkv", nodes: 3, timeout: 1, script: DEPOSED });
  const broken = "--set bug=read-without-quorum --set raftkv.checkQuorum=false";
  expect(await json(project, `run --plan plan.json --seed 1 ${broken}`)).toMatchObject({ code: 1 });
  expect(await json(project, "repro latest --set bug=none --trials 76 --jobs 1")).toMatchObject({
    code: 0,
    presence: "gone",
    hunt: { ownFaults: ["partition"], cutShort: { by: "--trials" } },
  });
});

it("a saved random trial fails after its lease was only shortened", async () => {
  const project = edited(PARTIAL_FIXES["leader-reads"]["a lease of 1.5 election timeouts"]);
  const trial = { system: "programs", faults: ["partition"], faultInterval: 0.5, duration: 1, rate: 20 };
  const found = { anomaly: "linearizable: stale read", failed: "3 of 3", availability: { minority: false } };
  const { forms } = await json(
    project.write("saved.json", { ...found, ...trial }),
    "repro saved.json --jobs 1",
  );
  expect(forms).toMatchObject([{ presence: "there", counted: 10 }]);
});

it("a failure of the last stage becomes a script with that partition", async () => {
  const args = "run --system programs --faults clock --duration 2s --fault-interval 0.5s --rate 10 --seed 1";
  const project = edited([
    ["src/raft.mjs", "this.data[key] ?? null }", "(this.term > 1 ? null : this.data[key]) ?? null }"],
  ]);
  const { shrunk } = await json(project, args);
  expect(shrunk.plan.scriptSteps).toContainEqual(
    expect.objectContaining({ fault: "partition", target: "leader" }),
  );
  expect(shrunk.plan.scriptSteps.at(-1).f).toBe("read");
  expect(shrunk.cause).toMatchObject({
    faults: [{ fault: "partition", isNeeded: true }],
    removed: ["clock"],
  });
});

it("an outage after the partition at the end of a run has that step, and needs it", async () => {
  const { shrunk } = await json(
    edited(MISTAKES["never-rejoins"]),
    "run --system programs --faults kill --duration 8s --fault-interval 2s --rate 10 --seed 0 --shrink-budget 600",
  );
  expect(shrunk.plan.scriptSteps.slice(-2)).toMatchObject([{ fault: "partition" }, { until: "writable" }]);
  expect(shrunk.cause.faults).toMatchObject([
    { fault: "kill", isNeeded: true },
    { fault: "partition", isNeeded: true },
  ]);
});

it("a random trial that needs a snapshot becomes a script with as many writes", async () => {
  const { shrunk } = await json(
    edited(MISTAKES["unsynced-snapshot"]),
    "run --system programs --set snapshotEvery=5 --faults power --duration 8s --fault-interval 2s --rate 10 --seed 0 --shrink-budget 600",
  );
  expect(shrunk.plan.scriptSteps).toMatchObject([
    { f: "write", times: expect.any(Number) },
    { fault: "power" },
    {},
  ]);
});

it("a night that gets Ctrl-C before it has shrunk its trial still prints a script", async () => {
  const base = {
    system: "programs",
    swarm: false,
    faults: ["partition"],
    duration: 2,
    faultInterval: 0.5,
    rate: 20,
  };
  const project = edited(MISTAKES["local-reads"]).write("night.json", {
    name: "night",
    base,
    matrices: [{ name: "a", seeds: 1000 }],
  });
  const night = started(
    "suite night.json --jobs 1 --seed 1".split(" "),
    project.path(),
    project.path("../node_modules/faultline/dist/src/cli/main.js"),
  );
  night.stdout.resume();
  await vi.waitFor(() => expect(project.readAll("store/suites", ".jsonl").join()).toContain('"invalid"'), {
    timeout: 3_600_000,
    interval: 200,
  });
  night.kill("SIGINT");
  expect(await once(night, "close")).toEqual([130, null]);
  const [, script] = /```yaml\n(.*?)```/s.exec(project.readAll("store/suites", "summary.md")[0]);
  expect(parse(script).script.at(-1).f).toBe("read");
  expect(await json(project.write("pasted.yaml", script), "repro pasted.yaml --trials 1")).toMatchObject({
    code: 1,
  });
});

it("a lost write is shown on the script's own key and read", async () => {
  const script = [
    { f: "write", key: "x" },
    { fault: "kill", target: "all", duration: 0 },
    { f: "read", key: "x" },
  ];
  const project = edited(MISTAKES["forgets-log"]).write("night.json", {
    name: "night",
    base: { system: "programs", script },
    matrices: [{ name: "a", seeds: 1 }],
  });
  const { tracked } = await json(project, "suite night.json --jobs 1 --seed 1");
  expect(tracked[0].headline).toMatch(/^Lost write: .* to (x|r0) is gone/);
  expect(tracked[0].script.findLast((line) => !line.startsWith("#"))).toMatch(/f: read.*# returned null/);
  const [screen] = readFileSync(resolve(project.path(), tracked[0].shrunk.report), "utf8").split(
    "</section>",
  );
  expect(screen).toContain("kill on all nodes");
  expect(screen).not.toContain("recovery is tested");
});
