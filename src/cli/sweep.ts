/** `faultline sweep`: many seeds on all cores, until one fails or all have passed. */

import { availableParallelism } from "node:os";
import { dirname } from "node:path";
import { stdout } from "node:process";
import { Command } from "commander";
import type { PlanInput } from "../../core/plan.ts";
import { settingsOf } from "../../core/search/hints.ts";
import type { PairRun } from "../../core/search/pairs.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SeedResult } from "../campaign/sweep/trial.ts";
import { isDeterministic } from "../registry.ts";
import { assemble } from "../run/assemble.ts";
import { resolve, withDefaults } from "../run/resolve.ts";
import type { CampaignDirectory } from "../store/campaign-directory.ts";
import { RunDirectory } from "../store/run-directory.ts";
import type { Shards } from "../store/shards.ts";
import { AliasOption } from "./alias-option.ts";
import {
  addCampaignOptions,
  beginCampaign,
  type CampaignFlags,
  finishCampaign,
  lineageOf,
  resumeCampaign,
} from "./campaign.ts";
import { openExecutor } from "./executor.ts";
import { onInterrupt } from "./interrupt.ts";
import { addJsonOption, addVerboseOption, printJson } from "./output.ts";
import { addPlanOptions, natural, type PlanFlags, planInput, storeOption } from "./plan-options.ts";
import { project } from "./project.ts";
import { withRunsIn } from "./shard-runs.ts";
import { type ShrinkFlags, shrinkOption } from "./shrink.ts";
import { Status } from "./status.ts";
import { concludeSweep, NO_SEEDS, type SweepSummary } from "./sweep-conclusion.ts";
import { planPairs, RUNS_PER_PAIR } from "./sweep-pairs.ts";
import { Sweep, type SweepSettings, sweepSettings, type Tried } from "./sweep-seeds.ts";

interface SweepFlags extends PlanFlags, ShrinkFlags, CampaignFlags {
  readonly seeds?: string;
  readonly pairs?: boolean;
  readonly first: string;
  readonly guided?: boolean;
  readonly keepGoing?: boolean;
  readonly requireSites?: boolean;
}

type Range = Omit<SweepSettings, "input"> & { readonly jobs: number };

const SEEDS = 200;
const MOST_JOBS = 256;
/** Milliseconds between two looks at how far the workers are. */
const REFRESH = 250;

const EXAMPLES = `
Each seed picks random sizes, settings and faults (swarm testing). Flags fix them; --no-swarm fixes all.

Examples:
  npx faultline sweep                                   200 seeds of the register workload
  npx faultline sweep -w watch --seeds 5000 --first 200 seeds 200 to 5199 of the watch workload
  npx faultline sweep --pairs                           every pair of faults that a correct system survives
  npx faultline sweep --bug quorum-half                 how many seeds until a planted bug is found?`;

export function sweepCommand(): Command {
  const command = new Command("sweep").description(
    "run one test with many seeds, on all cores, until one fails",
  );
  addPlanOptions(command)
    .option("--no-swarm", "run the plan as it is; only the seed varies")
    .option(
      "--seeds <count>",
      `number of seeds (default: ${SEEDS}; with --pairs, ${RUNS_PER_PAIR} for each pair)`,
    )
    .option("--first <seed>", "the first seed", "0")
    .option("--jobs <count>", "worker threads (default: one per core)")
    .option("--guided", "coverage-guided: mutate the plans that reached rare states")
    .option("--pairs", "a few short runs for every pair of faults, over several workloads")
    .option("--keep-going", "do not stop at the first failure")
    .option(
      "--require-sites",
      "exit 2 unless every coverage point is reached (faultline list coverage-points)",
    )
    .addOption(new AliasOption("--require-coverage", "--require-sites"));
  addJsonOption(addVerboseOption(command));
  return addCampaignOptions(command, "resume a sweep that had --queue or --shard")
    .addOption(shrinkOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (flags: SweepFlags) => {
      if (flags.resume !== undefined) {
        const directory = await resumeCampaign(command, flags.resume);
        const settings = sweepSettings(directory);
        requireRunnable(settings.input);
        const sweep = new Sweep(settings, pairsOf(settings), directory);
        return printJson(await runSweep(sweep, directory, jobsOf(flags), flags));
      }
      if (flags.seed !== undefined)
        throw new UsageError("--seed: a sweep chooses its seeds; use --first and --seeds");
      if (flags.guided && flags.swarm === false)
        throw new UsageError("--guided needs swarm testing: leave --no-swarm out");
      if (flags.guided && flags.pairs)
        throw new UsageError("--guided picks its own faults: leave --pairs out");
      const asked = planInput(flags);
      const isSimulated = isDeterministic(withDefaults({ ...asked, faults: [] }, project()));
      const input: PlanInput = { ...asked, swarm: flags.swarm ?? isSimulated };
      RunDirectory.requireWritable(flags.store);
      requireRunnable(input);
      const first = natural("--first", flags.first, 0);
      const count = natural("--seeds", flags.seeds ?? String(flags.pairs ? RUNS_PER_PAIR : SEEDS), 1);
      // A short run with dense faults may leave too little to check: the other runs of its pair are still worth making.
      const stopsAt = flags.keepGoing
        ? []
        : flags.pairs
          ? (["invalid"] as const)
          : (["invalid", "unknown"] as const);
      const { guided, requireSites } = flags;
      const runsPerPair = flags.pairs ? count : undefined;
      const range = { first, count, stopsAt, keep: !isSimulated, guided, runsPerPair, requireSites };
      printJson(await sweepAndConclude(input, { ...range, jobs: jobsOf(flags) }, flags));
    });
}

function pairsOf({ input, first, runsPerPair }: SweepSettings): readonly PairRun[] | undefined {
  return runsPerPair === undefined
    ? undefined
    : planPairs(input, { first, count: runsPerPair }, requireRunnable);
}

/** Threads or processes to work on. Throws UsageError. */
export function jobsOf({ jobs }: { readonly jobs?: string }): number {
  if (jobs === undefined) return availableParallelism();
  const count = natural("--jobs", jobs, 1);
  if (count > MOST_JOBS) throw new UsageError(`--jobs: ${count} is too many; at most ${MOST_JOBS}`);
  return count;
}

/** Sweeps, with progress on the terminal, says what came of it, and keeps and shrinks the first failure. */
export async function sweepAndConclude(
  input: PlanInput,
  { jobs, ...range }: Range,
  flags: ShrinkFlags & CampaignFlags,
): Promise<SweepSummary> {
  const asked = { input, ...range };
  const pairs = pairsOf(asked);
  const settings = { ...asked, count: pairs?.length ?? asked.count };
  const directory = await beginCampaign("sweep", settings, flags);
  return runSweep(new Sweep(settings, pairs, directory), directory, jobs, flags);
}

async function runSweep(
  sweep: Sweep,
  directory: CampaignDirectory | undefined,
  jobs: number,
  flags: ShrinkFlags & CampaignFlags,
): Promise<SweepSummary> {
  const { planned } = sweep;
  const lineage = directory && lineageOf(directory.path, directory.campaign.started);
  const executor = await openExecutor({ ...flags, jobs, lineage });
  const status = new Status();
  const started = Date.now();
  const resumed = sweep.tried.length;
  const deaf = onInterrupt(() => {
    status.clear();
    const { tried } = sweep;
    if (tried.length === 0) return "interrupted before the first seeds were done";
    const bad = tried.filter((result) => result.validity !== "valid").map((result) => result.seed);
    return `interrupted after ${tried.length} of ${planned} seeds: ${bad.length === 0 ? "all valid" : `not valid: ${bad.join(", ")}`}`;
  });
  const show = (): void =>
    status.update(() => progressLine(sweep.tried, resumed, planned, Date.now() - started));
  const showing = setInterval(show, REFRESH);
  try {
    await sweep.run(executor);
  } finally {
    clearInterval(showing);
    deaf();
    status.clear();
    await executor.close();
  }
  if (planned === 0) stdout.write("this shard has no seeds\n");
  const summary = planned === 0 ? NO_SEEDS : await concludeSweep(sweep, flags);
  finishCampaign(directory);
  return summary;
}

export async function mergeSweep(shards: Shards, flags: ShrinkFlags): Promise<void> {
  const settings = sweepSettings(shards[0]);
  const pairs = pairsOf(settings);
  if (pairs !== undefined && pairs.length !== settings.count)
    throw new UsageError(
      "this machine supports other faults than the machines of the shards; merge on one of those",
    );
  const tried: Tried[] = [];
  let cpuSeconds = 0;
  for (const shard of shards) {
    const sweep = new Sweep(settings, pairs, shard);
    if (!sweep.isComplete)
      throw new UsageError(
        `${shard.path}: trials.jsonl lacks seeds; complete it with npx faultline sweep --resume ${shard.path}`,
      );
    cpuSeconds += sweep.cpuSeconds;
    for (const seed of sweep.tried) {
      const { kept, validity } = seed;
      const runs =
        kept === undefined || validity === "valid"
          ? []
          : [{ path: dirname(kept.report), repeat: kept.repeat }];
      tried.push(await withRunsIn(flags.store, shard, seed, runs));
    }
  }
  await concludeSweep({ settings, pairs, tried, cpuSeconds }, flags);
}

/** Throws UsageError if what is set can be no run at all, whichever part of it a seed draws. */
export function requireRunnable(input: PlanInput): void {
  const frame = { ...input, faults: input.faults ?? [] };
  // A seed that draws a fault also draws the options that it needs.
  const drawn = resolve({ ...frame, seed: 0 }, project(), { allFaults: true });
  const options = { [drawn.system]: settingsOf(drawn, drawn.system) };
  assemble(resolve({ ...frame, ...options, swarm: false }, project()), project());
}

function progressLine(done: readonly SeedResult[], resumed: number, count: number, elapsed: number): string {
  const perSecond = (done.length - resumed) / (elapsed / 1_000);
  const virtual = done.reduce((sum, result) => sum + result.counts.virtualSeconds, 0);
  const failures = done.filter((result) => result.validity === "invalid").length;
  const left = done.length === resumed ? "?" : Math.round((count - done.length) / perSecond);
  return `${done.length} of ${count} seeds  ${perSecond.toFixed(1)} seeds/s  ${Math.round(virtual)} virtual seconds  ${failures} violations  about ${left} s left`;
}
