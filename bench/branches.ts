/**
 * Snapshots of running simulations: `npm run bench -- branches [FOLDER[:SYSTEM]...] [--count N]`.
 *
 * It makes N branches with kills, power loss and faults at calls, and fails if one differs from its run from the start.
 * A folder has a project whose programs are built.
 */
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { cpuClock } from "../cluster/cpu-time.ts";
import { lacksSnapshots } from "../cluster/simulator/linux/snapshot/rewind.ts";
import type { PlanInput } from "../core/plan.ts";
import { fromStart, type Run } from "../core/runner/run.ts";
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
  options: { count: { type: "string", default: "200" } },
  allowPositionals: true,
});

async function timed(work: () => Promise<Run>): Promise<readonly [digest: string, cpuSeconds: number]> {
  const used = cpuClock();
  const run = await work();
  return [digestOf(run), used()];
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
  const count = Number(values.count);
  const [branches, full] = [[], []] as [number[], number[]];
  let [snapshot, same, isNew] = [new Snapshot({ sources, plan }), 0, true];
  for (let seed = 1; seed <= count; ) {
    const test = await testOf({ linuxPrograms, seed, faults: FAULTS[seed % FAULTS.length] });
    try {
      const [digest, cost] = await timed(() => snapshot.run(test, SINK));
      const [expected, whole] = await timed(() => fromStart(test, SINK));
      if (digest === expected) same++;
      else console.log(`${label}: the branch of seed ${seed} differs`);
      // The first branch of a snapshot waits for its boot.
      if (!isNew) {
        branches.push(cost);
        full.push(whole);
      }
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
      `${mean(branches)} CPU-seconds each, against ${mean(full)}`,
  );
  if (same < count) process.exitCode = 1;
}

if (lacksSnapshots() !== undefined) throw new Error(`there are no snapshots here: ${lacksSnapshots()}`);
const given = positionals.map((each) => resolve(each));
for (const each of given.length > 0 ? given : EXAMPLES.map((name) => join(own, "examples", name))) {
  const [folder = "", system] = each.split(":");
  process.chdir(folder);
  const configFile = findConfig(folder);
  const sources = configFile ? { configFile } : { systemFile: "./system.ts" };
  await compareTraces(each.split("/").at(-1) as string, sources, system);
}
