/**
 * How many cases a simulated hunt of a system runs in a CPU-minute, counting its start and its servers:
 *
 *   npm run bench -- cases SYSTEM [--project FOLDER] [--faults NAMES] [--against CHECKOUT] [--seconds 60] [--seed 1]
 *
 * SYSTEM is a name or a file, as seen from FOLDER: `cases hashicorp --project examples/raft-libraries`. Scripts and random
 * trials both count as cases. The hunt is planned for five CPU-minutes, and begins no case after `--seconds` CPU-seconds
 * or after a finding. The hunt of the built CHECKOUT runs at the same time, so that a busy machine slows both alike.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { RunResult } from "../../core/result.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import type { Engine } from "../../src/campaign/engine.ts";
import type { TrialContext, TrialKind } from "../../src/campaign/executor/executor.ts";
import type { Hunt } from "../../src/campaign/hunt/campaign.ts";

interface Case {
  readonly kind: string;
  readonly cpuSeconds: number;
  readonly virtualSeconds: number;
  readonly systemCalls: number;
}

/** The CPU-seconds for which the hunt is planned. */
const BUDGET = 300;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    project: { type: "string", default: "." },
    faults: { type: "string" },
    against: { type: "string" },
    seconds: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
    // The build that hunts, in the process that is started for it.
    build: { type: "string" },
  },
});
const [system] = positionals;
if (system === undefined) throw new Error("name a system");

/** The first case also has the cost of loading the build. */
async function hunted(build: string, name: string, store: string): Promise<Case[]> {
  const used = cpuClock();
  const load = (file: string) => import(pathToFileURL(join(build, "dist", `${file}.js`)).href);
  const { hunts } = await load("src/campaign/hunt/campaign");
  const { findConfig, isFile, loadProject } = await load("src/project/load");
  const { programWork } = await load("cluster/cpu-time");
  const systemFile = isFile(name) ? resolve(name) : undefined;
  const project = await loadProject({ configFile: findConfig(resolve()), systemFile });
  const input = {
    system: systemFile ? project.systems[0].name : name,
    place: "simulated",
    ...(values.faults && { faults: values.faults.split(",") }),
  };
  const settings = { input, seed: Number(values.seed), budget: BUDGET };
  const origin = { started: "", shard: { index: 1, count: 1 } };
  const hunt: Hunt = hunts.open(settings, { project, store, notify() {} }, origin);
  const cases: Case[] = [];
  const found = new Cutoff();
  const keep: TrialContext["keep"] = () => {
    found.cut("interruption");
    throw found.signal.reason;
  };
  async function run(kind: TrialKind, task: unknown): Promise<unknown> {
    const result = await kind.run(task, {
      project,
      cutoff: found,
      keep,
      keepIf: async () => undefined,
    });
    const { counts } = result as Partial<RunResult>;
    if (counts === undefined) throw new Error(`a case could not be run: ${JSON.stringify(result)}`);
    cases.push({
      kind: kind.name,
      cpuSeconds: used() - sum(cases, "cpuSeconds"),
      virtualSeconds: counts.virtualSeconds,
      systemCalls: programWork.systemCalls - sum(cases, "systemCalls"),
    });
    return JSON.parse(JSON.stringify(result));
  }
  const engine = {
    executor: { machines: 1, run },
    spent: () => ({ seconds: used(), cpuSeconds: used() }),
    remaining: () => BUDGET - used(),
    record: (entry) => hunt.absorb(entry),
  } as Engine<Parameters<Hunt["absorb"]>[0]>;
  hunt.start(engine);
  try {
    while (used() < Number(values.seconds))
      await (hunt.next(engine) ?? Promise.reject(new Error("the hunt has no further case")));
  } catch (error) {
    if (!found.signal.aborted) throw error;
    console.log(`${build}: a finding has ended the hunt`);
  }
  return cases;
}

function sum(cases: readonly Case[], field: Exclude<keyof Case, "kind">): number {
  return cases.reduce((total, each) => total + each[field], 0);
}

async function inProcess(build: string): Promise<Case[]> {
  const args = [...process.argv.slice(2), "--build", resolve(build)];
  const child = fork(process.argv[1] as string, args, { cwd: values.project });
  const failed = once(child, "exit").then(() => Promise.reject(new Error(`the hunt of ${build} has failed`)));
  const [cases] = await Promise.race([once(child, "message"), failed]);
  child.disconnect();
  return cases;
}

/** Returns the cases for each CPU-minute. */
function report(build: string, cases: readonly Case[]): number {
  const rate = (60 * cases.length) / sum(cases, "cpuSeconds");
  console.log(`${system}, ${build}: ${rate.toFixed(1)} cases for each CPU-minute`);
  for (const kind of new Set(cases.map((each) => each.kind))) {
    const some = cases.filter((each) => each.kind === kind);
    const mean = (field: Parameters<typeof sum>[1]): number => sum(some, field) / some.length;
    console.log(
      `  ${some.length} of the kind ${kind}, on average ${mean("cpuSeconds").toFixed(2)} CPU-seconds, ` +
        `${mean("virtualSeconds").toFixed(1)} virtual seconds and ${mean("systemCalls").toFixed(0)} system calls`,
    );
  }
  return rate;
}

if (values.build === undefined) {
  const builds = [".", ...(values.against === undefined ? [] : [values.against])];
  const all = await Promise.all(builds.map(inProcess));
  const [own = 0, other] = all.map((cases, i) => report(i === 0 ? "this build" : `${builds[i]}`, cases));
  if (other !== undefined) console.log(`${system}: ${(own / other).toFixed(2)} times the other's cases`);
} else {
  const store = mkdtempSync(join(tmpdir(), "faultline-bench-"));
  const cases = await hunted(values.build, system, store).finally(() => rmSync(store, { recursive: true }));
  process.once("disconnect", () => process.exit());
  process.send?.(cases);
}
