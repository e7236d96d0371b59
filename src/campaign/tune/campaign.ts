/** A study as a campaign: every candidate with every seed, seed by seed. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { listed } from "../../../reports/html/format.ts";
import { builtins, isDeterministic, type Registry, systemOf } from "../../registry.ts";
import { operationsOfPlan } from "../../run/assemble.ts";
import { lineOfFlags } from "../../run/repeat-line.ts";
import { requireRunnable, resolve, withDefaults, withSystem } from "../../run/resolve.ts";
import { isInterrupted, type Session } from "../../run/session.ts";
import type { Shard } from "../../settings/shard.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { readNamed } from "../../store/settings-file.ts";
import { type Campaign, conduct, type Engine } from "../engine.ts";
import type { RunNames } from "../executor/moved-run.ts";
import type { CampaignKind } from "../lifecycle.ts";
import { type Listed, ListedTrials, listedEntry } from "../listed.ts";
import { withMeasuredLoad } from "../measured-load.ts";
import { publish } from "../output/files.ts";
import { builtinStudies } from "./builtin.ts";
import { type Conclusion, conclude } from "./conclusion.ts";
import { idleInStudy } from "./idle.ts";
import { withStudyLoad } from "./load/settings.ts";
import { kindOf, metricOf } from "./metrics.ts";
import { summaryOfTuning, TUNINGS } from "./output.ts";
import type { Overrides } from "./overrides.ts";
import { figureOfTuning } from "./page/figure.ts";
import { runsSection } from "./page/runs.ts";
import { decisive, type Rated, type Standing, violationIn } from "./rating.ts";
import { fewestSeeds } from "./ratio.ts";
import { Reading } from "./reading.ts";
import { realCommand } from "./simulator-limits.ts";
import {
  type Candidate,
  candidatesOf,
  isRepeatable,
  parseStudy,
  plansOf,
  type Study,
  type StudyInput,
} from "./study.ts";
import { type TuneTask, tuneTrial } from "./trial.ts";
import { UnfinishedStudy, violationSentence, withoutFigures } from "./unfinished.ts";

/** `budget` is in seconds. The `overrides` are in the study's base already, and are kept to be named in the result. */
export type TuneSettings = {
  readonly study: Study;
  readonly budget: number;
  readonly overrides?: Overrides | undefined;
  /** The path of the study's file, or the name of a built-in study. */
  readonly source?: string | undefined;
};

export interface TuneChoices {
  /** The system to test, instead of the study's. */
  readonly system?: string | undefined;
  /** Runs of each configuration in each network, in place of the study's. */
  readonly seeds?: number | undefined;
  /** The first seed, in place of the study's. */
  readonly first?: number | undefined;
  /** The margin of equivalence in percent, in place of the study's. */
  readonly margin?: number | undefined;
  /** Seconds after which all runs end; 600 by default. */
  readonly budget?: number | undefined;
}

/**
 * The plan and the number of runs with which the best candidates are confirmed in real time. It is long enough for a
 * few faults.
 */
const CONFIRMATION: PlanInput = { duration: 40, faultInterval: 10, rate: 20 };
export const CONFIRMING_RUNS = 3;
/** A study ends after so many seeds if they gave no data for its goal or for a limit. */
const PROBING_SEEDS = 2;
const ORDER: readonly Standing[] = ["best", "as good", "undecided", "worse"];

/** `given` may be the name of a built-in study, or a file. Throws UsageError. */
export function tuneSettings(
  given: string | StudyInput,
  choices: TuneChoices,
  project: Registry,
): TuneSettings {
  const study = studyOf(given, choices.system, project);
  const { seeds = study.seeds, first = study.first, margin = study.margin, budget = 600 } = choices;
  if (!(margin > 0 && margin < Infinity))
    throw new UsageError("--margin: must be a percentage above 0, such as 5");
  return {
    study: { ...study, seeds, first, margin },
    budget,
    ...(typeof given === "string" && { source: given }),
  };
}

function studyOf(given: string | StudyInput, system: string | undefined, project: Registry): Study {
  const builtin = builtinStudies.find(({ name }) => name === given);
  const source = typeof given === "string" ? given : "study";
  if (builtin === undefined) {
    const shape = "a name, a question and settings";
    const study = parseStudy(
      source === given ? readNamed("study", source, builtinStudies, shape) : given,
      source,
    );
    return { ...study, base: withSystem(study.base, system, project) };
  }
  const own = String(builtin.base?.system ?? systemOf({}, builtins).name);
  if (system !== undefined && system !== own)
    throw new UsageError(
      `--system: study ${source} tests ${own}; write a study for ${system} (see docs/guides/tuning.md)`,
    );
  const isImplied = systemOf({}, project).name === own;
  return parseStudy(isImplied ? builtin : { ...builtin, base: { ...builtin.base, system: own } }, source);
}

/** A shard has no conclusion: all candidates must be compared on the same seeds. */
export const tunings: CampaignKind<TuneSettings, Listed<Reading>, Conclusion> = {
  command: "tune",
  settings(directory, gate) {
    const overrides = z.record(z.string(), z.json()).optional();
    const source = z.string().optional();
    const stored = directory.settings(
      z.object({ study: z.unknown(), budget: z.number(), overrides, source }),
    );
    const study = parseStudy(stored.study, directory.path);
    gate.require(plansOf(study), directory.path);
    return { ...stored, study };
  },
  entry: () => listedEntry(Reading),
  open(settings, session, { shard }) {
    const candidates = candidatesIn(settings.study, session, (plan) =>
      requireRunnable(plan, session.project),
    );
    requireData(settings.study, candidates);
    requireOperations(settings.study, candidates, session.project);
    RunDirectory.requireWritable(session.store);
    const tuning = new Tuning(settings, candidates, session, shard);
    warnOfFewSeeds(settings.study, session);
    for (const message of idleInStudy(settings.study, candidates, session.project, settings.overrides))
      session.notify({ kind: "warning", message });
    if (tuning.jobs === 1 && session.jobs !== undefined)
      session.notify({ kind: "warning", message: "--jobs has no effect: real clusters run one at a time" });
    return tuning;
  },
  join: (settings, session) =>
    new Tuning(
      settings,
      candidatesIn(settings.study, session, () => {}),
      session,
    ),
};

/** Throws UsageError if the plans show that no run could measure the goal or a limit. */
function requireData(study: Study, candidates: readonly Candidate[]): void {
  const hasFaults = ({ plan, weather }: Candidate): boolean =>
    plan.faults?.some((fault) => !weather.includes(fault)) === true;
  const metric = decisive(study).find((each) => metricOf(each).needsFaults);
  if (metric !== undefined && !candidates.some(hasFaults))
    throw withoutData(study, metric, "is measured at faults, and the study has none; add faults to its base");
}

/** Throws UsageError if a metric is that of an operation which no configuration's workload has. */
function requireOperations(
  { name, metrics }: Study,
  candidates: readonly Candidate[],
  project: Registry,
): void {
  if (metrics.every((metric) => kindOf(metric) === undefined)) return;
  const plans = candidates.map(({ plan }) => resolve(plan, project));
  const lists = plans.map((plan) => operationsOfPlan(plan, project));
  if (lists.includes(undefined)) return;
  const known = [...new Set(lists.flatMap((list) => list ?? []))];
  const unknown = metrics.find(
    (metric) => !known.includes(kindOf(metric) ?? "") && kindOf(metric) !== undefined,
  );
  if (unknown === undefined) return;
  const workloads = [...new Set(plans.map(({ workload }) => workload))].join(" or ");
  const remedy = known.length > 0 ? `its operations are ${listed(known)}` : "it has no operations at all";
  throw new UsageError(
    `${name}: ${unknown}: the workload ${workloads} has no operation ${kindOf(unknown)}; ${remedy}`,
  );
}

function withoutData({ name, goal }: Study, metric: string, why: string): UsageError {
  const [field, remedy] = metric === goal ? ["goal", "choose another goal"] : ["limits", "remove the limit"];
  return new UsageError(`${name}: ${field}: ${metric} ${why}, or ${remedy}`);
}

function warnOfFewSeeds({ goal, seeds, settings }: Study, session: Session): void {
  const { length } = Object.keys(settings);
  const fewest = fewestSeeds(length);
  if (goal === undefined || length < 2 || seeds >= fewest) return;
  const message = `${seeds} seeds cannot decide between ${length} configurations, whatever they measure; use --trials ${fewest} or more`;
  session.notify({ kind: "warning", message });
}

function candidatesIn(
  study: Study,
  { project }: Session,
  require: (plan: PlanInput) => void,
): readonly Candidate[] {
  return candidatesOf(study, require, (plan) =>
    withMeasuredLoad(withStudyLoad(withDefaults(plan, project), study.metrics, project), project),
  );
}

class Tuning
  extends ListedTrials<TuneTask, Reading>
  implements Campaign<Listed<Reading>, Conclusion | undefined>
{
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly jobs: number | undefined;
  protected readonly kind = tuneTrial;
  protected readonly count: number;
  readonly #study: Study;
  readonly #settings: TuneSettings;
  readonly #candidates: readonly Candidate[];
  /** A confirmation has none, and is not kept in the store. */
  readonly #session: Session | undefined;
  /** By the index of a candidate, its first invalid trial whose run is stored. */
  readonly #firstStored = new Map<number, number>();

  constructor(settings: TuneSettings, candidates: readonly Candidate[], session?: Session, shard?: Shard) {
    super(shard);
    const { study, budget } = settings;
    this.plans = plansOf(study);
    this.budget = budget;
    // Real clusters that ran side by side would distort each other's measurements.
    this.jobs = candidates.every(({ plan }) => isDeterministic(plan)) ? undefined : 1;
    this.count = candidates.length * study.seeds;
    this.#session = session;
    this.#study = study;
    this.#settings = settings;
    this.#candidates = candidates;
  }

  protected isInvalid({ validity }: Reading): boolean {
    return validity === "invalid";
  }

  protected taskAt(trial: number): TuneTask {
    const { length } = this.#candidates;
    const { plan, weather, ramp } = this.#candidates[trial % length] as Candidate;
    const { limits, margin } = this.#study;
    return {
      plan,
      weather,
      seed: this.#study.first + Math.floor(trial / length),
      wanted: this.#study.metrics,
      keep: !this.#hasReportBefore(trial),
      isExample: trial < length,
      ...(ramp && { capacity: { limits, margin, ...ramp } }),
    };
  }

  override next(engine: Engine<Listed<Reading>>): Promise<void> | undefined {
    return this.#unmeasured() === undefined || this.#firstStored.size > 0 ? super.next(engine) : undefined;
  }

  override absorb(entry: Listed<Reading>): void {
    super.absorb(entry);
    if (
      entry.result.stored !== undefined &&
      this.isInvalid(entry.result) &&
      !this.#hasReportBefore(entry.trial)
    )
      this.#firstStored.set(entry.trial % this.#candidates.length, entry.trial);
  }

  runsOf({ trial, result: { stored } }: Listed<Reading>): readonly RunNames[] {
    const isShown = !this.#hasReportBefore(trial) || !isRepeatable(this.taskAt(trial).plan);
    return stored && isShown ? [{ path: stored.directory, repeat: stored.repeat }] : [];
  }

  /** Only an earlier seed counts, so the first invalid one is stored in whichever order the trials end. */
  #hasReportBefore(trial: number): boolean {
    return (this.#firstStored.get(trial % this.#candidates.length) ?? trial) < trial;
  }

  /**
   * The goal or limit for which the first seeds gave no data, although all their runs were valid. Only runs show whether
   * a system reports elections, or a workload has watches. A confirmation's runs may be too short for a metric.
   */
  #unmeasured(): string | undefined {
    const first: Reading[] = [];
    while (first.length < PROBING_SEEDS * this.#candidates.length) {
      const reading = this.results.get(first.length);
      if (reading?.validity !== "valid" || this.#session === undefined) return undefined;
      first.push(reading);
    }
    return decisive(this.#study).find((metric) => first.every(({ samples }) => !(metric in samples)));
  }

  /** Where the budget ended the study early, the seeds that not all candidates had count only with their violations. */
  async conclude(): Promise<Conclusion | undefined> {
    if (this.shard.count > 1) return undefined;
    const metric = this.#unmeasured();
    // A later seed that was running meanwhile may have found a violation, which no error may hide.
    if (metric !== undefined && this.tally.invalid === 0) {
      const sent = [...this.results.values()].flatMap(({ scope }) => scope?.checked ?? []);
      const kinds = [...new Set(sent.flatMap(({ kind, what }) => (kind === "operation" ? what : [])))];
      const made = kindOf(metric) === undefined ? "" : `, whose operations were ${listed(kinds)}`;
      const why = `(${metricOf(metric).summary}) has no data in the first ${PROBING_SEEDS} seeds${made}; give the study longer runs or another workload`;
      throw withoutData(this.#study, metric, why);
    }
    const { length } = this.#candidates;
    let done = 0;
    while (done < this.count && this.results.has(done)) done++;
    const seeds = Math.floor(done / length);
    const inOrder = [...this.results].sort(([a], [b]) => a - b);
    const measured = this.#candidates.map((candidate, i) => {
      const own = inOrder.flatMap(([trial, reading]) => (trial % length === i ? reading : []));
      const first = own.findIndex((reading) => this.isInvalid(reading));
      const late = first < seeds ? [] : [withoutFigures(own[first] as Reading)];
      return { ...candidate, readings: [...own.slice(0, seeds), ...late] };
    });
    if (seeds < 2) {
      const violations = measured.flatMap((each) => {
        const broken = violationIn(each);
        return broken ? violationSentence(each.setting, broken) : [];
      });
      // An interrupted campaign rejects with another error.
      for (const message of this.#session && isInterrupted(this.#session) ? violations : [])
        this.#session?.notify({ kind: "warning", message });
      throw new UnfinishedStudy(done, this.count, violations);
    }
    if (this.#session === undefined) return conclude(this.#study, measured);
    const { project } = this.#session;
    const conclusion = conclude(
      this.#study,
      measured,
      isInterrupted(this.#session),
      this.#settings.overrides,
      (rated) => realCommand(this.#study, rated, this.#settings, project),
    );
    const commandOf = (plan: PlanInput): string | undefined => lineOfFlags(plan, { path: "" }, project);
    return publish(TUNINGS, conclusion, this.#session, async (each) =>
      summaryOfTuning(each, await figureOfTuning(each), [runsSection(each, commandOf)]),
    );
  }
}

/** Throws UsageError if the study will have no best configuration. */
export function requireConfirmable({ name, goal }: Study, { shard }: Session): void {
  if (goal === undefined)
    throw new UsageError(
      `--confirm: ${name} has no goal, so there is no best configuration to confirm; give the study a goal`,
    );
  if (shard !== undefined)
    throw new UsageError("--confirm: a shard does not know the best configuration; leave one of the two out");
}

/** Runs the two best of each network on a real backend, which has regions but no simulated latency or loss. */
export async function* confirmations(
  { study, rated }: Conclusion,
  place: string,
  session: Session,
): AsyncGenerator<Rated> {
  const chosen = new Map(
    study.networks
      .flatMap((network) => bestTwo(rated, network))
      .map((one) => [one.plan.regions === undefined ? one.setting : `${one.setting} (${one.network})`, one]),
  );
  for (const [setting, { plan, network, readings }] of chosen) {
    const { network: _, ...rest } = plan;
    const own = readings[0]?.capacity ? { plan: { ...rest, place }, ramp: { hasFixedClients: false } } : {};
    const candidate = { network, setting, plan: { ...rest, ...CONFIRMATION, place }, weather: [], ...own };
    const alone = { ...study, networks: [network], limits: {}, seeds: CONFIRMING_RUNS };
    const tuning = new Tuning({ study: alone, budget: Number.POSITIVE_INFINITY }, [candidate]);
    yield* (await conduct(tuning, { ...session, queue: undefined }))?.rated ?? [];
  }
}

function bestTwo(rated: readonly Rated[], network: string): readonly Rated[] {
  return rated
    .filter((one) => one.network === network && ORDER.includes(one.standing))
    .sort((a, b) => ORDER.indexOf(a.standing) - ORDER.indexOf(b.standing))
    .slice(0, 2);
}
