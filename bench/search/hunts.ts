/**
 * Which strategy, listed script or move finds each planted bug, how soon, and what happens without it:
 *
 *   npm run bench -- hunts [PATTERN] [--seeds 1,2] [--budget 60] [--without NAME,NAME] [--only STRATEGY]
 *     [--against CHECKOUT] [--verbose]
 *
 * PATTERN selects among the bugs of store-mistakes/catalogue.ts. Each hunt has `--budget` CPU-seconds. `--without` repeats
 * each hunt without a strategy, a listed script or a move, named as in the output. The name `strategy` stands for the
 * strategy that found the bug, and `script` for its listed script or each of its moves. `--only` gives the whole
 * budget to one strategy. `--verbose` prints every run.
 *
 * Each build has one warm process, which runs a plan only once, and neither stores nor shrinks. CHECKOUT must be built.
 * The gateway needs Debian's libraries for Go, as in gateway.ts.
 *
 * What each part gains. The names are those of the output.
 *
 * A part of the search stays only if it finds a bug that the others miss, or finds it much sooner. Three techniques
 * show no gain, so hunts do not use them: weighting choices by their coverage, varying the plans that added coverage,
 * and repeating the plans that passed in earlier hunts. Drawn scripts likewise leave concurrent clients, overlapping
 * outages, messages that are lost at random and crashes at arbitrary calls to the dense runs. Two savings are too small
 * for a setting of plans: fewer prompted reads in drawn scripts, and fewer probes at the end of half of the random runs.
 * In four hunts of the tutorial's bugs, each saved under 4% of the events before the find.
 *
 * Each listed script stays because of these bugs or uses:
 *
 * - `partition leader`: `tutorial/conflicting-tail-kept`, which takes five times as long without it.
 * - `kill leader`: `tutorial/term-not-persisted`, which takes half as long again without it.
 * - `pause leader`: `tutorial/entry-in-successors-term`, which takes five to ten times as long without it.
 * - `partition follower`, `kill follower`: `raftkv/stale-log-vote`. Each stands in for the other if only one of the two
 *   faults is allowed or has an effect, as between shards.
 * - `power all`: `starter/guest`, which takes twice as long without it. `restart all` runs only if the fault `power` is
 *   not allowed.
 * - `partition leader + clock back`: `tutorial/lease-on-wall-clock`, which is missed without it.
 * - `no majority`: `tutorial/no-timer-after-step-down` and `tutorial/open-write-reported-as-refused`.
 * - `lost winner`: `raftkv/vote-not-persisted`, which is missed without it.
 * - `lone writer`, `one stale node`: The partial fixes `recent-heartbeat` and `only-if-peers-are-down` of
 *   `bench/findings/partial-fixes.ts`, which `repro` passes without these scripts.
 * - `no second phase`: The partial fix `unrepaired-reads`, which this script exposes with most seeds. The script picks
 *   messages by their position, so it depends on the order in which they leave. `repro` runs the script once, and with
 *   its usual seed misses that fix.
 * - the crash points: The store without a leader in `tests/verdicts/own-store-explore.simulated.test.ts`.
 * - the scripts with a request, a further operation or a named node: `explore`, which makes no dense runs, and has to
 *   hit each request, operation and kind of node that a store declares.
 *
 * Restarts of some of the nodes, a single cut link, each split of the nodes, a leader that is cut off together with a
 * follower, and rounds that are long, idle or have slow disks find nothing that these scripts miss. Drawn scripts and
 * dense runs have those ingredients.
 *
 * These other parts each have a reason to stay:
 *
 * - `stalls` finds the races between threads in `bench/shared/store-mistakes/races.ts`.
 * - `clocks`, `long-waits`, `failovers` and `watches` are needed to find the bugs of `examples/gateway` or those of
 *   `tests/verdicts/testing/planted/`. `long-waits` proposes no runs, but allows the faults `long-pause` and
 *   `idle-drop` once the hunt can afford them.
 * - `avoiding` avoids the settings that show a known bug, so that a second bug can show.
 * - `failures` tests earlier findings again.
 * - The move `straggler` delivers a request late, which a planted bug of `tests/verdicts/moves.simulated.test.ts`
 *   needs.
 * - The moves `race` and `succession` each have such a bug in that file too.
 * - With `--only drawn-scripts`, `workload/transfer-never-completed` takes at least three times as long without the
 *   move `transfer`.
 * - With `--only drawn-scripts` and one of the two seeds, `workload/vote-before-fsync` and
 *   `tutorial/leader-counts-unsynced-copy` are missed without the move `disk`.
 * - The move `hold` finds nothing of its own. It is drawn only if the user names the fault `hold`, which `explore` then
 *   has to inject.
 * - The move `clock` finds the planted bug `lease-wall-clock` in `explore --faults clock`, where no other script can
 *   run.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { RunResult } from "../../core/result.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import type { Engine } from "../../src/campaign/engine.ts";
import type { TrialContext, TrialKind } from "../../src/campaign/executor/executor.ts";
import type { Hunt } from "../../src/campaign/hunt/campaign.ts";
import type { HuntTask } from "../../src/campaign/hunt/trial.ts";
import type { Project } from "../../src/project/config.ts";
import { BUGS, type Bug } from "../shared/store-mistakes/catalogue.ts";

/** What a run or a whole hunt took. A hunt counts its cases as runs. */
interface Took {
  runs: number;
  events: number;
  cpuSeconds: number;
  isFound: boolean;
  /** Whether any operation has succeeded. */
  hasServed: boolean;
  /** The strategy of a hunt's last run, followed by its listed script or its moves. Release 0.7.0 names none. */
  origin?: readonly string[];
}

const root = resolve();
/** A store that serves nothing in so many runs never passes, and is hunted no further. */
const MOST_DEAD_RUNS = 2;

/** What a hunt gets in place of the result of a script that is left out. */
const SKIPPED = { validity: "broken", summary: "left out", refused: false };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    without: { type: "string" },
    only: { type: "string" },
    against: { type: "string" },
    // The build that hunts, in the process that `--against` starts.
    build: { type: "string" },
    seeds: { type: "string", default: "1,2" },
    verbose: { type: "boolean" },
    budget: { type: "string", default: "60" },
  },
});
const budget = Number(values.budget);
const without = values.without?.split(",") ?? [];
/** The CPU-seconds and the finds of each strategy, listed script and move, in the hunts that leave nothing out. */
const accounts = new Map<string, { cpuSeconds: number; found: number }>();
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));

/** Returns a function that hunts in the project of the working directory, with the modules of a build. */
async function hunterOf(
  build: string,
  { input, define, isBlackBox }: Bug,
): Promise<(seed: number, leftOut?: string) => Promise<Took>> {
  const load = (file: string) => import(pathToFileURL(join(build, "dist/src", `${file}.js`)).href);
  const campaign = await load("campaign/hunt/campaign");
  // Release 0.8.0 has that module in another folder.
  const { spaceOf } = await load("campaign/space/space").catch(() => load("campaign/hunt/space"));
  const { findConfig, loadProject } = await load("project/load");
  const configFile = findConfig(resolve());
  const systemFile = configFile === undefined && existsSync("system.ts") ? resolve("system.ts") : undefined;
  const project: Project = define
    ? (await load("project/config")).projectOf({ systems: [define()] }, "bench")
    : await loadProject({ configFile, systemFile });
  const { simulation } = await load("../systems/raftkv/simulated/simulation");
  const { attach } = simulation;
  const results = new Map<string, Took & { readonly result?: unknown }>();

  /** A trial asks for its run to be kept once it has a finding, and is ended there. */
  async function play(kind: TrialKind, task: unknown): Promise<Took & { readonly result?: unknown }> {
    const [cpu, ending] = [cpuClock(), new Cutoff()];
    let failed: RunResult | undefined;
    const keep: TrialContext["keep"] = (_, run) => {
      // Release 0.7.0 passes the result in place of the run, and takes a signal in place of the cutoff.
      failed = run?.result ?? (run as RunResult | undefined);
      ending.cut("interruption");
      throw ending.signal.reason;
    };
    const context = { project, cutoff: ending, signal: ending.signal, keep, keepIf: async () => undefined };
    if (isBlackBox) simulation.attach = (cluster: unknown) => ({ ...attach(cluster), verdicts: () => [] });
    const result = await kind
      .run(task, context)
      .catch((error: unknown) => ending.signal.aborted || Promise.reject(error));
    simulation.attach = attach;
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
    const space = spaceOf(settings.input, project);
    const hunt: Hunt = new campaign.Hunt(settings, session, space, {
      started: "",
      shard: { index: 1, count: 1 },
    });
    async function run(kind: TrialKind, task: Pick<HuntTask, "plan">): Promise<unknown> {
      const { origin = [] } = took;
      const isUnwanted = origin.includes(leftOut ?? "") || (values.only ?? origin[0]) !== origin[0];
      // The listed scripts without a name show the store's style and calls, which other scripts need.
      const isLeftOut = isUnwanted && origin.join() !== "listed-scripts";
      // The hunt has nothing else left to run.
      if (isLeftOut && origin[0] === "random") took.cpuSeconds = budget;
      if (isLeftOut) return SKIPPED;
      const key = JSON.stringify(task.plan);
      const played = results.get(key) ?? (await play(kind, task));
      results.set(key, played);
      for (const count of ["runs", "events", "cpuSeconds"] as const) took[count] += played[count];
      took.isFound = played.isFound;
      took.hasServed ||= played.hasServed;
      if (leftOut === undefined) account({ ...played, origin });
      if (played.isFound) throw new Error("found");
      return JSON.parse(JSON.stringify(played.result));
    }
    const engine = {
      executor: { machines: 1, run },
      spent: () => ({ seconds: took.cpuSeconds, cpuSeconds: took.cpuSeconds }),
      remaining: () => budget - took.cpuSeconds,
      record(entry) {
        if ("task" in entry) took.origin = entry.task.strategy ? [entry.task.strategy] : [];
        else if ("begun" in entry) took.origin = entry.origin ?? ["exploring"];
        hunt.absorb(entry);
      },
    } as Engine<Parameters<Hunt["absorb"]>[0]>;
    hunt.start(engine);
    // Random runs fill all turns that are left over, so they cannot be deleted, but can be said to have had their share.
    if (leftOut === "random" || (values.only ?? "random") !== "random")
      [hunt.hunter.cost, hunt.hunter.ledger.rounds] = [Infinity, Infinity];
    if (leftOut !== undefined && leftOut !== "random") hunt.hunter.scheduler.strategies.delete(leftOut);
    while (!took.isFound && took.cpuSeconds < budget && (took.hasServed || took.runs < MOST_DEAD_RUNS))
      await (hunt.next(engine) ??
        Promise.reject(new Error(JSON.stringify([...results.values()].at(-1)?.result))));
    return took;
  };
}

function account({ origin = [], cpuSeconds, events, isFound }: Took): void {
  if (values.verbose)
    console.log(`    ${cpuSeconds.toFixed(2)} CPU-s, ${events} events: ${origin.join(", ")}`);
  for (const name of origin) {
    const before = accounts.get(name) ?? { cpuSeconds: 0, found: 0 };
    accounts.set(name, { cpuSeconds: before.cpuSeconds + cpuSeconds, found: before.found + Number(isFound) });
  }
}

/** What `--without` leaves out after this hunt. */
function leftOutAfter({ isFound, origin = [] }: Took): string[] {
  const finder = isFound ? origin : [];
  return without.flatMap((name) => ({ strategy: finder.slice(0, 1), script: finder.slice(1) })[name] ?? name);
}

/** A hunt that has missed counts with its time so far. If that is less than the other's, the two are a tie. */
function logRatio([own, other]: readonly [Took, Took]): number {
  const cheaper = own.cpuSeconds < other.cpuSeconds ? own : other;
  return cheaper.isFound ? Math.log(other.cpuSeconds / own.cpuSeconds) : 0;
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
    `${ratio} times the CPU time${logs.length > 1 ? ` (${low} to ${high} within two standard errors)` : ""}`,
  ].join("; ");
}

function describe({ runs, events, cpuSeconds, isFound, hasServed, origin = [] }: Took): string {
  const finder = isFound && origin.length > 0 ? `, by ${origin.join(", ")}` : "";
  return `${isFound ? "found" : hasServed ? "MISSED" : "never served"} in ${runs} runs, ${events} events, ${cpuSeconds.toFixed(1)} CPU-s${finder}`;
}

try {
  chmodSync(home, 0o755);
  symlinkSync(join(root, "node_modules"), join(home, "node_modules"));
  const hunts: Took[] = [];
  const variants = new Map<string, [Took, Took][]>();
  for (const bug of BUGS) {
    const { name, folder, prepare } = bug;
    if (!new RegExp(positionals[0] ?? "").test(name)) continue;
    const copy = mkdtempSync(join(home, "project-"));
    if (folder !== undefined) cpSync(resolve(root, folder), copy, { recursive: true });
    chmodSync(copy, 0o755);
    process.chdir(copy);
    prepare?.();
    const hunt = await hunterOf(resolve(root, values.build ?? "."), bug);
    for (const given of values.seeds.split(",")) {
      // With one seed for all mistakes, their hunts would begin with the same plans, and be no independent samples.
      const seed = hashLabel(Number(given), name);
      const own = await hunt(seed);
      console.log(`${name}, seed ${seed}: ${describe(own)}`);
      hunts.push(own);
      for (const leftOut of leftOutAfter(own)) {
        const [variant, other] = [`without ${leftOut}`, await hunt(seed, leftOut)];
        variants.set(variant, [...(variants.get(variant) ?? []), [own, other]]);
        if (other.events !== own.events) console.log(`  ${variant}: ${describe(other)}`);
      }
    }
  }
  if (values.build !== undefined) process.send?.(hunts);
  else {
    console.log("found  CPU-s  strategy, listed script or move");
    for (const [name, { found, cpuSeconds }] of [...accounts].sort(([, a], [, b]) => b.found - a.found))
      console.log(`${String(found).padStart(5)} ${cpuSeconds.toFixed(1).padStart(6)}  ${name}`);
  }
  console.log(`peak memory: ${process.resourceUsage().maxRSS >> 10} MB`);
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
