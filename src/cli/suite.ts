/** `faultline suite`: a matrix of plans and seeds within a time budget, night after night. */

import { existsSync } from "node:fs";
import { Command } from "commander";
import { UsageError } from "../../core/usage-error.ts";
import { builtinSuiteFor, builtinSuites } from "../campaign/suite/builtin.ts";
import { isolationSuite } from "../campaign/suite/isolation.ts";
import { conduct, type Hands } from "../campaign/suite/scheduler.ts";
import { type Cell, cellsOf, isSimulated, parseSuite, type Suite, shardOf } from "../campaign/suite/suite.ts";
import { latest, type Trial } from "../campaign/suite/trial.ts";
import { keptOf, realSuiteTrial, suiteTrial } from "../campaign/suite/trial-kind.ts";
import { builtins, isDeterministic, systemOf, workloadsFor } from "../registry.ts";
import { withDefaults } from "../run/resolve.ts";
import { seconds } from "../settings/spellings.ts";
import { CampaignDirectory } from "../store/campaign-directory.ts";
import { readSettings } from "../store/settings-file.ts";
import { SuiteDirectory } from "../store/suite-directory.ts";
import {
  addCampaignOptions,
  announceResume,
  beginCampaign,
  type CampaignFlags,
  finishCampaign,
  lineageOf,
  openSuite,
  resumeCampaign,
  resumeLine,
} from "./campaign.ts";
import { execute } from "./execute.ts";
import { openExecutor, requireQueue } from "./executor.ts";
import { allowOption } from "./gate.ts";
import { warnIfGiven } from "./idle-flags.ts";
import { onInterrupt } from "./interrupt.ts";
import { addJsonOption } from "./output.ts";
import { complete, natural, storeOption } from "./plan-options.ts";
import { project, systemOption, withSystem } from "./project.ts";
import { Status } from "./status.ts";
import { concludeSuite } from "./suite-conclusion.ts";
import { SuiteHunts } from "./suite-hunts.ts";
import { jobsOf, requireRunnable } from "./sweep.ts";

interface SuiteFlags extends CampaignFlags {
  readonly budget?: string;
  readonly first?: string;
  readonly system?: string;
}

const REFRESH = 250;

const EXAMPLES = `
Examples:
  npx faultline suite smoke                       every important workload, in minutes
  npx faultline suite nightly --budget 2h         as much as two hours allow
  npx faultline suite isolation                   anomalies of PostgreSQL and MariaDB, by level
  npx faultline suite my-suite.yaml               your own
  npx faultline suite nightly --queue redis://q   on the workers of a queue
  npx faultline suite --resume store/suites/nightly/2030-01-31-020000

Exit codes: 0 valid, 1 a new finding, 2 a cell is unknown, vacuous or not run, 255 internal error in a trial.`;

export function suiteCommand(): Command {
  const command = new Command("suite")
    .description("run a matrix of plans and seeds; report what fails, and since when")
    .argument("[suite]", `a YAML file, or one of ${builtinSuites.map(({ name }) => name).join(", ")}`)
    .option("--budget <time>", "start no trial after this time, such as 20m")
    .option("--jobs <count>", "worker threads (default: one per core)")
    .option("--first <seed>", "offset added to every seed");
  return addCampaignOptions(
    addJsonOption(command),
    "resume an interrupted suite, and rerun trials that hit an internal error",
  )
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, flags: SuiteFlags) => {
      if ((name === undefined) === (flags.resume === undefined))
        throw new UsageError("suite: name a suite, or give --resume");
      if (flags.resume !== undefined && flags.first !== undefined)
        throw new UsageError("--first: a resumed suite keeps its seeds; leave it out");
      if (flags.resume !== undefined && flags.shard !== undefined)
        throw new UsageError("--shard: a resumed suite keeps its shard; leave it out");
      const budget = seconds("--budget", flags.budget) ?? Number.POSITIVE_INFINITY;
      const jobs = jobsOf(flags);
      const known = flags.resume === undefined ? undefined : openSuite(flags.resume);
      const suite =
        known?.suite ??
        further(suiteOf(name as string, flags.system), natural("--first", flags.first ?? "0", 0));
      const cells = cellsOf(suite, requireRunnable, complete);
      if (!cells.some(isSimulated)) warnIfGiven({ "--jobs": flags.jobs }, "real clusters run one at a time");
      const part = await shardDirectory(command, suite, flags);
      const directory =
        known ??
        (part === undefined
          ? SuiteDirectory.create(flags.store, suite, new Date())
          : SuiteDirectory.createAt(part.path, suite, part.campaign.started));
      if (flags.queue !== undefined && known === undefined && part === undefined)
        announceResume(resumeLine("suite", directory.path, flags));
      const own = part?.campaign.shard === undefined ? cells : shardOf(cells, part.campaign.shard);
      const trials = await runSuite(directory, own, { jobs, budget: budget * 1_000 }, flags);
      concludeSuite(directory, own, trials, flags);
      finishCampaign(part);
    });
}

/** None for a whole suite, which is resumed from its own directory. Throws UsageError, also if the queue cannot be used. */
async function shardDirectory(
  command: Command,
  suite: Suite,
  flags: SuiteFlags,
): Promise<CampaignDirectory | undefined> {
  if (flags.shard !== undefined) return beginCampaign("suite", suite, flags);
  if (flags.resume !== undefined && CampaignDirectory.isAt(flags.resume))
    return resumeCampaign(command, flags.resume, ["budget"]);
  await requireQueue(flags);
  return undefined;
}

function suiteOf(name: string, flag: string | undefined): Suite {
  const builtin = builtinSuites.find((suite) => suite.name === name);
  if (builtin !== undefined) {
    const system = systemOf({ system: flag }, project());
    if (name === "isolation") {
      if (system.clients.transaction !== undefined) return parseSuite(isolationSuite([system]), name);
      if (flag === undefined) return parseSuite(builtin, name);
      throw new UsageError(
        `suite isolation needs the client transaction, which system ${system.name} lacks; add it to its clients, or leave --system out`,
      );
    }
    if (system === systemOf({}, builtins))
      return parseSuite({ ...builtin, base: withSystem(builtin.base ?? {}, flag) }, name);
    const workloads = workloadsFor(system, project())
      .filter((each) => each.swarm?.weight !== 0)
      .map((each) => each.name);
    const swarm = isDeterministic(withDefaults({ system: system.name, faults: [] }, project()));
    return parseSuite(builtinSuiteFor(name, system.name, { workloads, swarm }), name);
  }
  if (!existsSync(name) && !/[./]/.test(name))
    throw new UsageError(
      `${name}: no such suite; there are ${builtinSuites.map((suite) => suite.name).join(", ")}, or name a file`,
    );
  const suite = parseSuite(readSettings(name, "a suite is a map with a name and matrices"), name);
  return { ...suite, base: withSystem(suite.base, flag) };
}

function further(suite: Suite, seeds: number): Suite {
  return { ...suite, matrices: suite.matrices.map((matrix) => ({ ...matrix, first: matrix.first + seeds })) };
}

interface Limits {
  readonly jobs: number;
  /** Milliseconds. */
  readonly budget: number;
}

async function runSuite(
  directory: SuiteDirectory,
  cells: readonly Cell[],
  { jobs, budget }: Limits,
  flags: SuiteFlags,
): Promise<readonly Trial[]> {
  const trials: Trial[] = [...directory.trials()];
  const before = trials.reduce((most, { elapsed }) => Math.max(most, elapsed), 0);
  const begun = Date.now();
  const elapsed = (): number => before + Date.now() - begun;
  const resume = resumeLine("suite", directory.path, flags);
  const executor = await openExecutor({
    ...flags,
    jobs,
    lineage: lineageOf(directory.path, directory.started),
  });
  const status = new Status();
  const hunts = new SuiteHunts(flags.store, trials.length);
  const deaf = onInterrupt(() => {
    status.clear();
    hunts.save();
    return `interrupted after ${trials.length} trials; resume with ${resume}`;
  });
  const showing = setInterval(
    () => status.update(() => progress(cells, latest(trials), elapsed(), budget)),
    REFRESH,
  );
  const hands: Hands = {
    simulate: (plan) => executor.run(suiteTrial, plan),
    perform: async (plan) => keptOf(await execute(plan, flags.store)),
    ...(flags.queue !== undefined && { performElsewhere: (plan) => executor.run(realSuiteTrial, plan) }),
    hunter: (cell) => hunts.hunter(cell),
    record: (trial) => {
      trials.push(trial);
      directory.append(trial);
    },
    elapsed,
  };
  try {
    await conduct(cells, trials.slice(), hands, { executor, budget });
  } finally {
    clearInterval(showing);
    deaf();
    status.clear();
    hunts.save();
    await executor.close();
  }
  return trials;
}

function progress(cells: readonly Cell[], trials: readonly Trial[], elapsed: number, budget: number): string {
  const planned = cells.reduce((sum, { seeds, impossible }) => sum + (impossible ? 0 : seeds.length), 0);
  const bad = trials.filter(({ status }) => status === "invalid").length;
  const broken = trials.filter(({ status }) => status === "broken").length;
  const byTrials = (elapsed / Math.max(1, trials.length)) * (planned - trials.length);
  const left = Math.max(0, Math.min(byTrials, budget - elapsed));
  return `${trials.length} of ${planned} trials  ${bad} invalid  ${broken} broken  ${Math.round(elapsed / 1_000)} s  about ${Math.round(left / 1_000)} s left`;
}
