/**
 * Snapshots of running simulations:
 *
 *   npm run bench -- branches [FOLDER[:SYSTEM]...] [--branches N] [--cases N] [--against CHECKOUT] [--only traces|cases]
 *
 * traces  N branches with kills, power loss and faults at calls, each compared with its run from the start, and the
 *         memory of the snapshot after a tenth of them and after all. It fails if one differs.
 * cases   cases per CPU-second of exploring, servers included: as Faultline chooses, on full boots, and in CHECKOUT.
 *
 * A folder has a project whose programs are built, such as one that `applications --directory` has installed.
 */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { cpuClock } from "../cluster/cpu-time.ts";
import { childrenOf, readProc, treeOf } from "../cluster/proc.ts";
import { lacksSnapshots } from "../cluster/simulator/linux/snapshot/rewind.ts";
import type { PlanInput } from "../core/plan.ts";
import { fromStart, type Run } from "../core/runner/run.ts";
import type { ExploreOutcome } from "../src/campaign/explore/campaign.ts";
import { findConfig, loadProject, type Sources } from "../src/project/load.ts";
import { freshTest } from "../src/run/assemble.ts";
import { bootKindOf } from "../src/run/branching/boots.ts";
import { digestOf } from "../src/run/branching/measured.ts";
import { Lost, Snapshot } from "../src/run/branching/snapshot.ts";
import { resolveAll } from "../src/run/resolve.ts";

const EXAMPLES = ["starter-service", "languages:python", "languages:java", "starter-go"];
const FAULTS = [["stop"], ["kill"], ["at-call"], ["power"], ["pause"]];
const LOAD = { place: "simulated", duration: 2, rate: 4, faultInterval: 0.7, failOn: ["5xx" as const] };
const SINK = { record() {}, messages: false };

const own = fileURLToPath(new URL("../..", import.meta.url));
const { values, positionals } = parseArgs({
  options: {
    branches: { type: "string", default: "200" },
    cases: { type: "string", default: "500" },
    against: { type: "string" },
    only: { type: "string" },
  },
  allowPositionals: true,
});
const against = values.against && resolve(values.against);

async function timed(work: () => Promise<Run>): Promise<readonly [digest: string, cpuSeconds: number]> {
  const used = cpuClock();
  const run = await work();
  return [digestOf(run), used()];
}

/** Of the snapshot's process, its saved pages and its programs, with shared pages counted once. */
function megabytes(): number {
  const holders = childrenOf(process.pid).filter((pid) =>
    readProc(pid, "cmdline").includes("snapshot-worker"),
  );
  const sizes = holders
    .flatMap(treeOf)
    .map((pid) => /^Pss: +(\d+)/m.exec(readProc(pid, "smaps_rollup"))?.[1]);
  return Math.round(sizes.reduce((sum, size = "0") => sum + Number(size), 0) / 1_024);
}

async function compareTraces(label: string, sources: Sources, system: string | undefined): Promise<void> {
  const project = await loadProject(sources);
  const testOf = (input: PlanInput) =>
    freshTest(resolveAll({ ...LOAD, system, bootSeed: 1, ...input }, project));
  const usual = await testOf({ faults: [] });
  const linuxPrograms = [
    ...(usual.plan.linuxPrograms ?? []),
    ...(bootKindOf(usual, project)?.lockstep ?? []),
  ];
  const { plan } = await testOf({ linuxPrograms, faults: ["kill"] });
  const count = Number(values.branches);
  const [branches, full, memory] = [[], [], []] as [number[], number[], number[]];
  let [snapshot, same, isNew] = [new Snapshot({ sources, plan }), 0, true];
  for (let seed = 1; seed <= count; ) {
    const test = await testOf({ linuxPrograms, seed, faults: FAULTS[seed % FAULTS.length] });
    try {
      const [digest, cost] = await timed(() => snapshot.run(test, SINK));
      const [expected, whole] = await timed(() => fromStart(test, SINK));
      if (digest === expected) same++;
      else console.log(`${label}: the branch of seed ${seed} differs`);
      // The first branch of a snapshot waits for its boot.
      if (isNew) console.log(`${label}: a snapshot and its first branch take ${cost.toFixed(1)} CPU-seconds`);
      else {
        branches.push(cost);
        full.push(whole);
      }
      if (seed === Math.ceil(count / 10) || seed === count) memory.push(megabytes());
      [isNew, seed] = [false, seed + 1];
    } catch (error) {
      if (!(error instanceof Lost) || error.wasRunning || isNew) throw error;
      console.log(`${label}: the snapshot is lost after seed ${seed - 1}: ${error.message}`);
      [snapshot, isNew] = [new Snapshot({ sources, plan }), true];
    }
  }
  snapshot.close();
  const mean = (all: number[]): string => (all.reduce((sum, each) => sum + each, 0) / all.length).toFixed(2);
  console.log(
    `${label}: ${same} of ${count} branches have the trace of their run from the start, on Node ${process.version}; ` +
      `${mean(branches)} CPU-seconds each, against ${mean(full)}; ${memory.join(" MB, then ")} MB`,
  );
  if (same < count) process.exitCode = 1;
}

function explore(label: string, checkout: string, flags: readonly string[]): void {
  const store = fs.mkdtempSync(join(tmpdir(), "faultline-bench-"));
  const limits = ["--jobs", "1", "--trials", values.cases, "--budget", "10h", "--keep-going"];
  const words = [
    join(checkout, "dist/src/cli/main.js"),
    "explore",
    ...limits,
    ...flags,
    "--store",
    store,
    "--json",
  ];
  const { stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8", maxBuffer: 2 ** 28 });
  fs.rmSync(store, { recursive: true });
  if (stdout === "") throw new Error(stderr);
  const { coverage, cpuSeconds, validity }: ExploreOutcome = JSON.parse(stdout);
  const rate = (coverage.cases / cpuSeconds).toFixed(2);
  console.log(
    `${label}: ${coverage.cases} cases in ${cpuSeconds.toFixed(1)} CPU-seconds, ${rate} a second; ${validity}`,
  );
}

if (lacksSnapshots() !== undefined) throw new Error(`there are no snapshots here: ${lacksSnapshots()}`);
const given = positionals.map((each) => resolve(each));
for (const each of given.length > 0 ? given : EXAMPLES.map((name) => join(own, "examples", name))) {
  const [folder = "", system] = each.split(":");
  const label = each.split("/").at(-1) as string;
  process.chdir(folder);
  const configFile = findConfig(folder);
  const flags = ["--system", configFile ? (system ?? "") : "./system.ts"];
  if (values.only !== "cases")
    await compareTraces(label, configFile ? { configFile } : { systemFile: "./system.ts" }, system);
  if (values.only === "traces") continue;
  const named = flags.includes("") ? [] : flags;
  explore(`${label}, this build`, own, named);
  explore(`${label}, on full boots`, own, [...named, "--set", "setupSnapshot=false"]);
  if (against) explore(`${label}, ${against}`, against, named);
}
