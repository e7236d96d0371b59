/** The campaigns as functions. They print nothing: what happens on the way goes to `onEvent`. */

import type { PlanInput } from "../core/plan.ts";
import { UsageError } from "../core/usage-error.ts";
import { type ExploreOutcome, explorations } from "./campaign/explore/campaign.ts";
import { hunts } from "./campaign/hunt/campaign.ts";
import type { HuntOutcome } from "./campaign/hunt/conclusion.ts";
import { runCampaign } from "./campaign/lifecycle.ts";
import { type Merged, mergeShards, type OwnEvent } from "./campaign/merge.ts";
import { search } from "./campaign/recheck/search.ts";
import type { CampaignEvent as CommonEvent, Session } from "./campaign/session.ts";
import { afterBuild } from "./campaign/suite/build/fresh-build.ts";
import { runSuite } from "./campaign/suite/campaign.ts";
import type { SuiteOutcome } from "./campaign/suite/conclusion.ts";
import { checkOptionalTests, idleInSuite } from "./campaign/suite/idle.ts";
import { type SuiteChoices, suiteOf } from "./campaign/suite/named.ts";
import { overrideFlags } from "./campaign/suite/overrides.ts";
import type { SuiteSession } from "./campaign/suite/session.ts";
import type { Suite, SuiteInput } from "./campaign/suite/suite.ts";
import { type SweepChoices, sweepSettings, sweeps } from "./campaign/sweep/campaign.ts";
import type { SweepSummary } from "./campaign/sweep/conclusion.ts";
import { runnableSettings, type TuneChoices, tuneSettings, tunings } from "./campaign/tune/campaign.ts";
import type { Conclusion } from "./campaign/tune/conclusion.ts";
import type { StudyInput } from "./campaign/tune/study.ts";
import { type ZooChoices, zooSettings, zoos } from "./campaign/zoo/campaign.ts";
import type { Zoo } from "./campaign/zoo/matrix.ts";
import { findConfig, loadProject } from "./project/load.ts";
import { parseAllowance } from "./run/gate/allowance.ts";
import { Gate } from "./run/gate/gate.ts";
import { idleSettings, layerIn } from "./run/idle-settings.ts";
import { type PlanRequest, prepare, type RunOptions } from "./run/run-plan.ts";
import { parseAddress } from "./settings/queue-address.ts";
import { parseShard } from "./settings/shard.ts";

/** What a campaign reports while it runs. Its `kind` tells events apart. */
export type CampaignEvent = CommonEvent | OwnEvent;

/** The options of all campaigns. */
export interface CampaignOptions extends RunOptions {
  /** The project's config as a file, in place of `config`. Trials then run on worker threads, which load it too. */
  readonly configFile?: string;
  /**
   * How many trials run at a time. With `configFile` the default is one per core. Without it, only a hunt's real
   * clusters run in parallel.
   */
  readonly jobs?: number;
  /** CPU-seconds for shrinking each simulated finding; 3 by default, 0 for none. */
  readonly shrinkBudget?: number;
  /** The URL of a queue whose workers run the trials. */
  readonly queue?: string;
  /** Runs one shard, such as "2/8". */
  readonly shard?: string;
  /** The directory of a campaign to continue, with the settings that it began with. */
  readonly resume?: string;
  /** Values that a resumed or merged campaign may have, as for `--allow`. */
  readonly allow?: readonly string[];
  /** Aborting this signal cuts the trials short. The campaign checks them, stores its findings, and rejects with {@link Interrupted}. */
  readonly signal?: AbortSignal;
  /** Gets progress, warnings and findings as they come. By default, warnings go to `process.emitWarning`. */
  readonly onEvent?: (event: CampaignEvent) => void;
}

/** The options of {@link hunt}. */
export interface HuntOptions extends CampaignOptions {
  /** Seconds for which trials run; 60 by default, and unlimited if `trials` is given. */
  readonly budget?: number;
  /** The number of trials after which the hunt ends. */
  readonly trials?: number;
  /** If true, the hunt continues after its first finding. */
  readonly keepGoing?: boolean;
  /** Whether the corpus in the store is read and written; true by default. */
  readonly corpus?: boolean;
}

/** The options of {@link explore}. */
export interface ExploreOptions extends Omit<CampaignOptions, "shard" | "shrinkBudget"> {
  /** Seconds for which cases run at most; 600 by default. */
  readonly budget?: number;
  /** If true, exploring continues after its first finding. */
  readonly keepGoing?: boolean;
}

/**
 * The options of {@link sweep}.
 *
 * @interface
 */
export type SweepOptions = CampaignOptions & SweepChoices;
/**
 * The options of {@link suite}. `budget` is in seconds.
 *
 * @interface
 */
export type SuiteOptions = CampaignOptions &
  SuiteChoices & {
    readonly budget?: number;
    /** A `.json` file that gets the night's figures, so that the suite can name it as its `reference`. */
    readonly saveReference?: string;
  };
/**
 * The options of {@link tune}.
 *
 * @interface
 */
export type TuneOptions = Omit<CampaignOptions, "shard"> & TuneChoices;
/**
 * The options of {@link zoo}. Here, `shrinkBudget` applies only to the failure that the first hunt for each bug finds.
 * The default is 60 CPU-seconds, or 0 if `blind` is true.
 *
 * @interface
 */
export type ZooOptions = Omit<CampaignOptions, "queue" | "shard"> & ZooChoices;

/**
 * Searches for any violation by varying workloads, faults and options. The fields of `request` stay fixed, and its
 * `seed` is the hunt's. It rejects with {@link UsageError} if the system cannot be run.
 *
 * @example
 * const { validity, findings } = await hunt({ system: "raftkv" }, { budget: 30 });
 * for (const { headline } of findings) console.log(headline);
 */
export async function hunt<Options>(
  request: PlanRequest<Options> = {},
  options: HuntOptions = {},
): Promise<HuntOutcome> {
  const { session, input: asked } = await open(options, request);
  const { seed, ...input } = asked;
  const { keepGoing = false, corpus = true } = options;
  const trials = options.trials === Number.POSITIVE_INFINITY ? Number.MAX_SAFE_INTEGER : options.trials;
  const budget = options.budget ?? (trials === undefined ? 60 : undefined);
  const settings = { input, seed, budget, trials, keepGoing, corpus };
  return whole(runCampaign(hunts, session, () => settings, { budget: options.budget, trials }));
}

/**
 * Tries every fault and race at every call of a service, and compares each case with serial runs without faults. It
 * rejects with {@link UsageError} if the system cannot be explored.
 *
 * @example
 * const { validity, findings } = await explore({ system: "shop" }, { configFile: "faultline.config.ts" });
 * for (const { headline } of findings) console.log(headline);
 */
export async function explore<Options>(
  request: PlanRequest<Options> = {},
  options: ExploreOptions = {},
): Promise<ExploreOutcome> {
  const { session, input } = await open(options, request);
  const { budget, keepGoing = false } = options;
  return whole(runCampaign(explorations, session, () => ({ input, budget, keepGoing }), { budget }));
}

/**
 * Runs one plan with many seeds, starting at its own, until a run is not valid. That run is stored and shrunk.
 *
 * @example
 * const { validity, shrunk } = await sweep({ system: "raftkv", faults: ["kill"] }, { seeds: 100 });
 */
export async function sweep<Options>(
  request: PlanRequest<Options> = {},
  options: SweepOptions = {},
): Promise<SweepSummary> {
  const { session, input: asked } = await open(options, request);
  const { seed, ...input } = asked;
  const settings = () => sweepSettings(input, { first: seed, ...options }, session.project);
  return whole(runCampaign(sweeps, session, settings, { budget: options.budget }));
}

/**
 * Runs a matrix of plans and seeds. `given` is a suite, the path of its file, or the name of a built-in one.
 *
 * @example
 * const { state, page } = await suite("suite.yaml", { budget: 600 });
 */
export async function suite(given: string | SuiteInput, options: SuiteOptions = {}): Promise<SuiteOutcome> {
  const { session } = await open(options);
  const overrides = overrideFlags({ system: options.system, settings: options.settings });
  const named = typeof given === "string" ? given : undefined;
  const fresh = (): Suite => {
    const chosen = suiteOf(given, options, session.project);
    checkOptionalTests(chosen, session.project);
    for (const message of idleInSuite(chosen, session.project)) session.notify({ kind: "warning", message });
    return chosen;
  };
  return runSuite(
    { ...session, checkouts: checkoutsFor(options), saveReference: options.saveReference },
    () => afterBuild(session, fresh),
    options.budget,
    overrides,
    named,
  );
}

/**
 * Compares configurations under the same seeds. `given` is a study, the path of its file, or the name of a built-in
 * one.
 *
 * @example
 * const { answer } = await tune("study.yaml", { seeds: 10 });
 */
export async function tune(given: string | StudyInput, options: TuneOptions = {}): Promise<Conclusion> {
  const { session } = await open(options);
  return whole(
    runCampaign(
      tunings,
      session,
      () => runnableSettings(tuneSettings(given, options, session.project), session),
      {
        budget: options.budget,
      },
    ),
  );
}

/**
 * Does mutation testing: it hunts each planted bug of a system, and reports how many are found.
 *
 * @example
 * const { score } = await zoo({ bugs: ["vote-twice"], starts: 3 });
 */
export async function zoo(options: ZooOptions = {}): Promise<Zoo> {
  const { session } = await open(options);
  return whole(runCampaign(zoos, session, () => zooSettings(options, session.project)));
}

/**
 * Merges the shards of a campaign, which are at or below `paths`. The result is that of the whole campaign.
 *
 * @example
 * const { command, outcome } = await merge(["shards/1", "shards/2"]);
 */
export async function merge(
  paths: readonly string[],
  options: Omit<CampaignOptions, "jobs" | "queue" | "shard" | "resume" | "signal"> = {},
): Promise<Merged> {
  return mergeShards(paths, { ...(await open(options)).session, checkouts: checkoutsFor(options) });
}

/** A checkout has only what a config file defines, and loads the usual file if none is named. */
function checkoutsFor({ configFile, config, allow = [] }: CampaignOptions): SuiteSession["checkouts"] {
  const canLoad = configFile !== undefined || (config ?? findConfig(".")) === undefined;
  return canLoad ? { allow } : undefined;
}

async function whole<Outcome>(campaign: Promise<Outcome | undefined>): Promise<Outcome> {
  const outcome = await campaign;
  if (outcome === undefined) throw new UsageError("this shard has no result of its own; merge the shards");
  return outcome;
}

/** The least value of each option that is a whole number. */
const LEAST = { jobs: 1, trials: 1, seeds: 1, starts: 1, first: 0, seed: 0 };

/** Rejects with UsageError. */
async function open<Options>(
  options: CampaignOptions,
  request: PlanRequest<Options> = {},
): Promise<{ readonly session: Session<OwnEvent>; readonly input: PlanInput }> {
  const { store = "store", configFile, shrinkBudget = 3, queue, shard, allow = [], signal } = options;
  for (const [name, value] of Object.entries(options)) {
    const least = LEAST[name as keyof typeof LEAST];
    if (value === undefined || (name === "trials" && value === Number.POSITIVE_INFINITY)) continue;
    if (least !== undefined && !(Number.isSafeInteger(value) && value >= least))
      throw new UsageError(`${name}: ${value} is not a whole number of at least ${least}`);
    if (name === "budget" && !(value > 0)) throw new UsageError(`${name}: ${value} is not a number above 0`);
  }
  if (configFile !== undefined && (options.config !== undefined || typeof request.system === "object"))
    throw new UsageError("configFile: worker threads know only that file; put config and the system into it");
  const attaching = { attachments: [], isConfirmed: options.yes === true };
  const sources = configFile === undefined ? undefined : { configFile, attaching };
  const { input, project } = prepare(request, options, sources && (await loadProject(sources)));
  const warn = (event: CampaignEvent): unknown =>
    event.kind === "warning" && process.emitWarning(event.message);
  const session: Session<OwnEvent> = {
    search,
    project,
    sources,
    gate: new Gate(
      project,
      allow.map((text) => parseAllowance(text, project)),
    ),
    store,
    jobs: options.jobs ?? (sources === undefined ? 1 : undefined),
    queue: queue === undefined ? undefined : { address: parseAddress(queue) },
    shard: shard === undefined ? undefined : parseShard(shard),
    shrinkBudget: Math.max(0, shrinkBudget),
    resume: options.resume,
    signal,
    notify: options.onEvent ?? warn,
  };
  const asked = { plan: input, layers: [layerIn("plan", input)], isSearched: true };
  for (const message of idleSettings([asked], project)) session.notify({ kind: "warning", message });
  return { session, input };
}
