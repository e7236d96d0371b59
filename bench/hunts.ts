/**
 * How much blind hunts simulate until their first finding, with a strategy left out or with another build:
 *
 *   npm run bench -- hunts [PATTERN] [--without NAME,NAME] [--against CHECKOUT] [--seeds 1] [--budget 60]
 *
 * PATTERN selects among the mistakes of `MISTAKES`. A NAME is `stalls`, or a strategy of src/campaign/hunt/scheduler.ts.
 * Each hunt has `--budget` CPU-seconds. Each build has one warm process, which runs a plan only once, and neither stores
 * nor shrinks. CHECKOUT must be built. The gateway needs Debian's libraries for Go, as in gateway.ts.
 */
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { cpuClock } from "../cluster/cpu-time.ts";
import type { RunResult } from "../core/result.ts";
import { Cutoff } from "../core/runtime/cutoff.ts";
import { hashLabel } from "../core/runtime/random.ts";
import type { Engine } from "../src/campaign/engine.ts";
import type { TrialContext, TrialKind } from "../src/campaign/executor/executor.ts";
import type { Hunt } from "../src/campaign/hunt/campaign.ts";
import { SHARES } from "../src/campaign/hunt/scheduler.ts";
import type { HuntTask } from "../src/campaign/hunt/trial.ts";
import type { Project } from "../src/project/config.ts";
import { buildGo } from "../src/project/testing/languages.ts";
import { plantedBugs } from "../systems/raftkv/bugs/catalogue.ts";
import { edit, FIX, MISTAKES as GATEWAY, REPLICAS } from "../tests/verdicts/testing/gateway.ts";
import { type Edit, plant, MISTAKES as SIMPLE } from "../tests/verdicts/testing/styled.ts";
import { type BeyondRaftMistake, beyondRaft } from "./store-mistakes/beyond-raft.ts";
import { beyondRaftHeldOut } from "./store-mistakes/beyond-raft-held-out.ts";
import { heldOut } from "./store-mistakes/held-out.ts";
import { mutantsOf } from "./store-mistakes/mutants.ts";
import { races } from "./store-mistakes/races.ts";
import { type ReportedMistake, reported } from "./store-mistakes/reported.ts";

interface Mistake {
  readonly name: string;
  readonly input: object;
  /** The project, and what makes a copy of it ready. */
  readonly folder?: string;
  readonly prepare?: () => void;
}

/** What a run or a whole hunt took. A hunt counts its cases as runs. */
interface Took {
  runs: number;
  events: number;
  cpuSeconds: number;
  isFound: boolean;
  /** Whether any operation has succeeded. */
  hasServed: boolean;
}

const root = resolve();
const VERDICTS = "tests/verdicts/testdata";

const inFolder = (folder: string, name: string, system: string, options: object = {}): Mistake => ({
  name,
  folder,
  input: { system, [system]: options },
});

/** A store that serves nothing in so many runs never passes, and is hunted no further. */
const MOST_DEAD_RUNS = 2;

const STYLED = `${VERDICTS}/styled`;

type Planted = Pick<ReportedMistake, "edits" | "nodes"> & {
  readonly system: string;
  readonly options?: object;
};

const styled = (name: string, { system, options = {}, nodes, edits }: Planted): Mistake => ({
  name,
  folder: STYLED,
  input: { system, [system]: options, ...(nodes && { nodes }) },
  prepare: () => plant(".", edits),
});

const beyond = (group: string, { name, system, nodes, edits }: BeyondRaftMistake): Mistake => ({
  name: `${group}/${name}`,
  folder: `${VERDICTS}/beyond-raft`,
  input: { system, ...(nodes && { nodes }) },
  prepare: () => plant(".", edits),
});

const edited = (name: string, folder: string, system: string, edits: readonly Edit[]): Mistake => ({
  name,
  folder: `${VERDICTS}/${folder}`,
  input: { system },
  prepare() {
    plant(".", edits);
    if (existsSync("go.mod")) buildGo(".", "server");
  },
});

const MISTAKES: readonly Mistake[] = [
  ...plantedBugs.map(({ name: bug }) => ({ name: `planted/${bug}`, input: { bug } })),
  // Like most users' systems, these have one workload.
  ...plantedBugs.map(({ name: bug, workload }) => ({ name: `workload/${bug}`, input: { bug, workload } })),
  ...["simulated", "guest"].map((kind) =>
    inFolder(`examples/starter-${kind}`, `starter/${kind}`, "quorum", { bug: true }),
  ),
  ...["liferaft", "skiff"].map((system) => ({
    ...inFolder("examples/npm-raft", `npm-raft/${system}`, system),
    prepare: () => execFileSync("npm", ["install", "--ignore-scripts", "--prefix", "."]),
  })),
  ...(["leader-reads", "no-election", "never-rejoins"] as const).map((name) =>
    styled(`styled/${name}`, { system: "programs", edits: SIMPLE[name] }),
  ),
  ...reported.map((mistake) => styled(`reported/${mistake.name}`, mistake)),
  ...heldOut.map((mistake) => styled(`held-out/${mistake.name}`, mistake)),
  ...beyondRaft.map((mistake) => beyond("beyond", mistake)),
  ...beyondRaftHeldOut.map((mistake) => beyond("beyond-held-out", mistake)),
  ...races.map(({ name, folder, system, groundwork, mistake }) =>
    edited(`races/${name}`, folder, system, [...groundwork, ...mistake]),
  ),
  // This store has no mistake, so any finding is a false alarm.
  edited("correct/go-store", "go-store", "go-store", []),
  ...mutantsOf(STYLED, ["src/raft.mjs", "src/storage.mjs"], 60).map(({ name, edit }, i) =>
    styled(`mutant/${i + 1} ${name}`, { system: "operated-raft", edits: [edit] }),
  ),
  ...["watch", "lock", "registration"].map((bug) =>
    inFolder("examples/etcd-service", `billing/${bug}`, "billing", { bug }),
  ),
  ...["quiet-errors", "new-address", "http-error", "calendar", "two-readings", "split", "half-reply"].map(
    (system) => inFolder(`${VERDICTS}/missed`, `service/${system}`, system),
  ),
  ...Object.entries(GATEWAY).map(([name, { edits }]) => ({
    name: `gateway/${name}`,
    input: {},
    folder: "examples/gateway",
    prepare() {
      execFileSync(process.execPath, [join(root, "dist/src/cli/main.js"), "init"]);
      edit(".", [...REPLICAS, ...FIX, ...edits]);
      buildGo(".", "faultline-app");
    },
  })),
];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    without: { type: "string" },
    against: { type: "string" },
    // The build that hunts, in the process that `--against` starts.
    build: { type: "string" },
    seeds: { type: "string", default: "1" },
    budget: { type: "string", default: "60" },
  },
});
const budget = Number(values.budget);
const without = values.without?.split(",") ?? [];
for (const name of without)
  if (name !== "stalls" && !(name in SHARES)) throw new Error(`there is no strategy ${name}`);
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));

/** Returns a function that hunts in the project of the working directory, with the modules of a build. */
async function hunterOf(
  build: string,
  input: object,
): Promise<(seed: number, leftOut?: string) => Promise<Took>> {
  const load = (file: string) => import(pathToFileURL(join(build, "dist/src", `${file}.js`)).href);
  const campaign = await load("campaign/hunt/campaign");
  const { spaceOf } = await load("campaign/hunt/space");
  const { findConfig, loadProject } = await load("project/load");
  const configFile = findConfig(resolve());
  const systemFile = configFile === undefined && existsSync("system.ts") ? resolve("system.ts") : undefined;
  const project: Project = await loadProject({ configFile, systemFile });
  const results = new Map<string, Took & { readonly result?: unknown }>();

  /** A trial asks for its run to be kept once it has a finding, and is ended there. */
  async function play(kind: TrialKind, task: unknown): Promise<Took & { readonly result?: unknown }> {
    const [cpu, ending] = [cpuClock(), new Cutoff()];
    let failed: RunResult | undefined;
    const keep: TrialContext["keep"] = (_, run) => {
      failed = run?.result;
      ending.cut("interruption");
      throw ending.signal.reason;
    };
    const result = await kind
      .run(task, { project, cutoff: ending, keep, keepIf: async () => undefined })
      .catch((error: unknown) => ending.signal.aborted || Promise.reject(error));
    const { counts } = failed ?? (result as Partial<RunResult>);
    return {
      runs: 1,
      events: counts?.events ?? 0,
      cpuSeconds: cpu(),
      isFound: ending.signal.aborted,
      hasServed: (counts?.succeeded ?? 0) > 0,
      result,
    };
  }

  return async (seed, leftOut) => {
    const took: Took = { runs: 0, events: 0, cpuSeconds: 0, isFound: false, hasServed: false };
    const settings = { input: { system: project.systems[0]?.name, ...input }, seed, budget };
    const session = { project, store: join(home, "store"), notify() {} };
    const space = { ...spaceOf(settings.input, project), ...(leftOut === "stalls" && { mayStall: false }) };
    const hunt: Hunt = new campaign.Hunt(settings, session, space, {
      started: "",
      shard: { index: 1, count: 1 },
    });
    async function run(kind: TrialKind, task: Pick<HuntTask, "plan">): Promise<unknown> {
      const key = JSON.stringify(task.plan);
      const played = results.get(key) ?? (await play(kind, task));
      results.set(key, played);
      for (const count of ["runs", "events", "cpuSeconds"] as const) took[count] += played[count];
      took.isFound = played.isFound;
      took.hasServed ||= played.hasServed;
      if (played.isFound) throw new Error("found");
      return JSON.parse(JSON.stringify(played.result));
    }
    const engine = {
      executor: { machines: 1, run },
      spent: () => ({ seconds: took.cpuSeconds, cpuSeconds: took.cpuSeconds }),
      remaining: () => budget - took.cpuSeconds,
      record: (entry) => hunt.absorb(entry),
    } as Engine<Parameters<Hunt["absorb"]>[0]>;
    hunt.start(engine);
    if (leftOut !== undefined) hunt.hunter.scheduler.strategies.delete(leftOut);
    while (!took.isFound && took.cpuSeconds < budget && (took.hasServed || took.runs < MOST_DEAD_RUNS))
      await (hunt.next(engine) ??
        Promise.reject(new Error(JSON.stringify([...results.values()].at(-1)?.result))));
    return took;
  };
}

/** A hunt that has missed counts with its events so far. If those are fewer than the other's, the two are a tie. */
function logRatio([own, other]: readonly [Took, Took]): number {
  const cheaper = own.events < other.events ? own : other;
  return cheaper.isFound ? Math.log(other.events / own.events) : 0;
}

/** The ratio is a geometric mean. */
function compare(pairs: readonly (readonly [own: Took, other: Took])[]): string {
  const logs = pairs.map(logRatio);
  const mean = logs.reduce((sum, each) => sum + each, 0) / logs.length;
  const squares = logs.reduce((sum, each) => sum + (each - mean) ** 2, 0);
  const error = 2 * Math.sqrt(squares / (logs.length - 1) / logs.length);
  const [ratio, low, high] = [mean, mean - error, mean + error].map((each) => Math.exp(each).toFixed(2));
  const found = (side: 0 | 1): number => pairs.filter((pair) => pair[side].isFound).length;
  const cpu = (side: 0 | 1): string => pairs.reduce((sum, pair) => sum + pair[side].cpuSeconds, 0).toFixed(0);
  return [
    `found ${found(1)} against ${found(0)} of ${pairs.length}, in ${cpu(1)} against ${cpu(0)} CPU-s`,
    `${logs.filter((each) => each < 0).length} sooner, ${logs.filter((each) => each > 0).length} later`,
    `${ratio} times the events (${low} to ${high} within two standard errors)`,
  ].join("; ");
}

function describe({ runs, events, cpuSeconds, isFound, hasServed }: Took): string {
  return `${isFound ? "found" : hasServed ? "MISSED" : "never served"} in ${runs} runs, ${events} events, ${cpuSeconds.toFixed(1)} CPU-s`;
}

try {
  chmodSync(home, 0o755);
  symlinkSync(join(root, "node_modules"), join(home, "node_modules"));
  const hunts: Took[] = [];
  const variants = new Map<string, [Took, Took][]>();
  for (const { name, input, folder, prepare } of MISTAKES) {
    if (!new RegExp(positionals[0] ?? "").test(name)) continue;
    const copy = mkdtempSync(join(home, "project-"));
    if (folder !== undefined) cpSync(join(root, folder), copy, { recursive: true });
    chmodSync(copy, 0o755);
    process.chdir(copy);
    prepare?.();
    const hunt = await hunterOf(resolve(root, values.build ?? "."), input);
    for (const given of values.seeds.split(",")) {
      // With one seed for all mistakes, their hunts would begin with the same plans, and be no independent samples.
      const seed = hashLabel(Number(given), name);
      const own = await hunt(seed);
      console.log(`${name}, seed ${seed}: ${describe(own)}`);
      hunts.push(own);
      for (const leftOut of without) {
        const [variant, other] = [`without ${leftOut}`, await hunt(seed, leftOut)];
        variants.set(variant, [...(variants.get(variant) ?? []), [own, other]]);
        if (other.events !== own.events) console.log(`  ${variant}: ${describe(other)}`);
      }
    }
  }
  if (values.build !== undefined) process.send?.(hunts);
  if (values.against !== undefined) {
    // Two builds in one process cannot both run Linux programs.
    console.log(`${values.against}:`);
    const flags = ["--build", values.against, "--seeds", values.seeds, "--budget", values.budget];
    const child = fork(process.argv[1] as string, [...positionals, ...flags], { cwd: root });
    const [others]: Took[][] = await once(child, "message");
    variants.set(
      values.against,
      hunts.map((own, i) => [own, others?.[i] as Took]),
    );
  }
  for (const [variant, pairs] of variants) console.log(`${variant}: ${compare(pairs)}`);
} finally {
  rmSync(home, { recursive: true });
}
