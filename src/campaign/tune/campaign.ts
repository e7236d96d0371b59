/** A study as a campaign: its candidates run seed by seed, in one round or in those of a race. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { requiredIn } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { listed } from "../../../reports/html/format.ts";
import { FEWEST_SEEDS } from "../../decide/test.ts";
import { isInterrupted } from "../../findings/session.ts";
import { isOfClients } from "../../metrics/metric.ts";
import { kindOf, metricOf } from "../../metrics/table.ts";
import { whyUnmeasurable } from "../../metrics/unmeasurable.ts";
import { builtins, isDeterministic, type Registry, systemOf } from "../../registry.ts";
import { declaresProbes, onlyObserves, operationsOfPlan } from "../../run/assemble.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import { probeIntervalOf, requireResolution } from "../../run/prober.ts";
import { requireRunnable, resolve, withDefaults, withSystem } from "../../run/resolve.ts";
import { whyUnseen } from "../../run/unseen-metrics.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { readNamed } from "../../store/settings-file.ts";
import type { Campaign, Engine } from "../engine.ts";
import type { RunNames } from "../executor/moved-run.ts";
import { clusterJobs } from "../executor/room.ts";
import { type CampaignKind, type Origin, originOfAll } from "../lifecycle.ts";
import { type Listed, ListedTrials, listedEntry } from "../listed.ts";
import { withMeasuredLoad } from "../measured-load.ts";
import { publish } from "../output/files.ts";
import type { Tally } from "../progress.ts";
import type { Session } from "../session.ts";
import { withStudyLoad } from "../study-load.ts";
import { type OutOfTime, withShortage } from "./answer/out-of-time.ts";
import { requireApplicable } from "./applicable.ts";
import { builtinStudies } from "./builtin.ts";
import { type Conclusion, conclude } from "./conclusion.ts";
import { violationIn } from "./flaws.ts";
import { idleInStudy } from "./idle.ts";
import { impossibleIn, Skipped, withoutSkipped } from "./impossible.ts";
import { decisive } from "./order.ts";
import { withLimitOnLongestOutage } from "./outages.ts";
import { TUNINGS } from "./output.ts";
import type { Overrides } from "./overrides.ts";
import { pageOfTuning } from "./page/page.ts";
import type { Measured } from "./rated.ts";
import { Reading } from "./reading.ts";
import { type Round, roundFrom } from "./rounds.ts";
import { requireOwnFlags } from "./server.ts";
import { runsSideBySide } from "./side-by-side.ts";
import { DEFAULT_BUDGET_SECONDS, realCommand, realSeconds } from "./simulator-limits.ts";
import {
  type Candidate,
  candidatesOf,
  isRepeatable,
  parseStudy,
  plansOf,
  type Study,
  type StudyInput,
} from "./study.ts";
import { UnfinishedStudy } from "./too-few-runs.ts";
import { type TuneTask, tuneTrial } from "./trial.ts";
import { violationSentence, withoutFigures } from "./unfinished.ts";
import { requireFaultFields } from "./varied-faults.ts";

/** `budget` is in seconds. The `overrides` are in the study's base already, and are kept to be named in the result. */
export type TuneSettings = {
  readonly study: Study;
  readonly budget: number;
  readonly overrides?: Overrides | undefined;
  /** The path of the study's file, or the name of a built-in study. */
  readonly source?: string | undefined;
  /** The configurations that cannot run. */
  readonly skipped: Skipped;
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

/** A study ends after so many seeds if they gave no data for its goal or for a limit. */
const PROBING_SEEDS = 2;

/** `given` may be the name of a built-in study, or a file. Throws UsageError. */
export function tuneSettings(
  given: string | StudyInput,
  choices: TuneChoices,
  project: Registry,
): TuneSettings {
  const study = withLimitOnLongestOutage(studyOf(given, choices.system, project));
  const {
    seeds = study.seeds,
    first = study.first,
    margin = study.margin,
    budget = DEFAULT_BUDGET_SECONDS,
  } = choices;
  if (!(margin > 0 && margin < Infinity))
    throw new UsageError("--margin: must be a percentage above 0, such as 5");
  return {
    study: { ...(choices.seeds === undefined ? study : withFixedSeeds(study)), seeds, first, margin },
    skipped: [],
    budget,
    ...(typeof given === "string" && { source: given }),
  };
}

/** The last step before a new study starts, after all overrides. Throws UsageError. */
export function runnableSettings(settings: TuneSettings, session: Session): TuneSettings {
  requireFaultFields(settings.study, session.project);
  requireApplicable(settings.study, session.project);
  const skipped = impossibleIn(settings.study, (study) =>
    candidatesIn({ ...settings, study }, session, (plan) => requireRunnable(plan, session.project)),
  );
  const study = withoutSkipped(settings.study, skipped);
  const plans = candidatesIn({ ...settings, study }, session, () => {}).map(({ plan }) => plan);
  requireOwnFlags(study.name, plans, session.project);
  if (!study.addsSeeds || (session.shard?.count ?? 1) === 1) return { ...settings, study, skipped };
  const message = `a shard cannot see which configurations lose, so each runs ${study.seeds} seeds; --trials sets that number`;
  session.notify({ kind: "warning", message });
  return { ...settings, study: withFixedSeeds(study), skipped };
}

function withFixedSeeds({ addsSeeds: _, ...study }: Study): Study {
  return study;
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
      z.object({
        study: z.unknown(),
        budget: z.number(),
        overrides,
        source,
        skipped: Skipped,
      }),
    );
    const study = withoutSkipped(parseStudy(stored.study, directory.path), stored.skipped);
    gate.require(plansOf(study), directory.path);
    return { ...stored, study };
  },
  entry: () => listedEntry(Reading),
  open(settings, session, origin) {
    const candidates = candidatesIn(settings, session, (plan) => requireRunnable(plan, session.project));
    requireData(settings.study, candidates, session.project);
    RunDirectory.requireWritable(session.store);
    const tuning = new Tuning(settings, candidates, session, origin);
    warnOfFewSeeds(settings.study, session);
    for (const message of idleInStudy(settings.study, candidates, session.project, settings.overrides))
      session.notify({ kind: "warning", message });
    const message =
      "--jobs has no effect: these real clusters run one at a time, or they would distort the metrics";
    if (tuning.jobs === 1 && (session.jobs ?? 1) > 1) session.notify({ kind: "warning", message });
    return tuning;
  },
  join: (settings, session, shards) =>
    new Tuning(
      settings,
      candidatesIn(settings, session, () => {}),
      session,
      originOfAll(shards),
    ),
};

/** Throws UsageError if the plans show that no run could measure the goal, a limit, or the operation of a metric. */
function requireData(study: Study, candidates: readonly Candidate[], project: Registry): void {
  const planned = candidates.map(({ plan: given, networkFaults }) => {
    const plan = resolve(given, project);
    return {
      plan,
      networkFaults,
      faults: project.faults,
      operations: operationsOfPlan(plan, project),
      onlyObserves: onlyObserves(plan, project),
      hasProbes: declaresProbes(plan, project),
    };
  });
  for (const metric of new Set([...decisive(study), ...study.metrics])) {
    const reasons = planned.map(({ plan }) => whyUnseen(metric, plan, project));
    if (reasons.every(Boolean)) throw withoutData(study, metric, reasons[0] as string);
  }
  const ofMock = planned.every((each) => each.onlyObserves)
    ? study.metrics.filter((name) => isOfClients(metricOf(name)))
    : [];
  for (const metric of new Set([...decisive(study), ...ofMock])) {
    const reasons = planned.map(({ plan, ...context }) => whyUnmeasurable(metric, plan, context));
    if (reasons.every(Boolean)) throw withoutData(study, metric, reasons[0] as string);
  }
  for (const [metric, limit] of Object.entries(study.limits))
    for (const { plan } of metricOf(metric).awaits ? planned : [])
      requireResolution(`${study.name}: ${metric}`, limit, probeIntervalOf(plan, systemOf(plan, project)));
  if (planned.some(({ operations }) => operations === undefined)) return;
  const known = [...new Set(planned.flatMap(({ operations = [] }) => operations))];
  const unknown = study.metrics.find((metric) => ![undefined, ...known].includes(kindOf(metric)));
  if (unknown === undefined) return;
  const workloads = [...new Set(planned.map(({ plan }) => plan.workload))].join(" or ");
  const remedy = known.length > 0 ? `its operations are ${listed(known)}` : "it has no operations at all";
  throw new UsageError(
    `${study.name}: ${unknown}: the workload ${workloads} has no operation ${kindOf(unknown)}; ${remedy}`,
  );
}

function withoutData({ name, goal, limits }: Study, metric: string, why: string): UsageError {
  const [field, remedy] =
    metric === goal
      ? ["goal", "choose another goal"]
      : metric in limits
        ? ["limits", "remove the limit"]
        : ["metrics", "remove the metric"];
  return new UsageError(`${name}: ${field}: ${why}, or ${remedy}`);
}

function warnOfFewSeeds(study: Study, session: Session): void {
  if (decisive(study).length === 0 || study.addsSeeds || study.seeds >= FEWEST_SEEDS) return;
  const message = `${study.seeds} seeds cannot prove a goal or a limit, whatever they measure; use --trials ${FEWEST_SEEDS} or more, or leave the seeds to the study`;
  session.notify({ kind: "warning", message });
}

export function candidatesIn(
  { study }: TuneSettings,
  { project }: Session,
  require: (plan: PlanInput) => void,
): readonly Candidate[] {
  const complete = (plan: PlanInput): PlanInput => {
    const whole = withDefaults(plan, project);
    return withMeasuredLoad(withStudyLoad(whole, study.metrics, project), project);
  };
  return candidatesOf(study, require, complete);
}

export class Tuning
  extends ListedTrials<TuneTask, Reading>
  implements Campaign<Listed<Reading>, Conclusion | undefined>
{
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly jobs: number | undefined;
  readonly fewestJobs: number | undefined;
  protected readonly kind = tuneTrial;
  readonly #started: string | undefined;
  readonly #study: Study;
  readonly #settings: TuneSettings;
  readonly #candidates: readonly Candidate[];
  /** A confirmation has none, and is not kept in the store. */
  readonly #session: Session | undefined;
  /** By the index of a candidate, its first invalid trial whose run is stored. */
  readonly #firstStored = new Map<number, number>();
  #round: Round;
  /** Set while the race looks for its next round. */
  #advancing: Promise<void> | undefined;
  #isRaceOver = false;
  /** By the index of a candidate, the real time that its runs have taken. */
  readonly #seconds: number[] = [];
  readonly #running = new Set<Promise<void>>();

  constructor(settings: TuneSettings, candidates: readonly Candidate[], session?: Session, origin?: Origin) {
    super(origin?.shard);
    this.#started = origin?.started;
    const { study, budget } = settings;
    this.plans = plansOf(study);
    this.budget = budget;
    if (!candidates.every(({ plan }) => isDeterministic(plan))) {
      const isShared = session?.sources !== undefined && runsSideBySide(study, candidates, session.project);
      const { jobs, fewestJobs } = clusterJobs();
      this.jobs = isShared ? (session.jobs ?? jobs) : 1;
      this.fewestJobs = fewestJobs;
    }
    this.#round = { seeds: candidates.map(() => study.seeds), earlier: [] };
    this.#session = session;
    this.#study = study;
    this.#settings = settings;
    this.#candidates = candidates;
  }

  protected get count(): number {
    return this.#round.seeds.length * Math.max(...this.#round.seeds);
  }

  override get tally(): Tally {
    return this.#study.addsSeeds ? { ...super.tally, planned: undefined } : super.tally;
  }

  protected override isWanted(trial: number): boolean {
    const { length } = this.#round.seeds;
    return trial < length * (this.#round.seeds[trial % length] as number);
  }

  /** Each candidate with so many seeds, or up to its first run that is missing. */
  #measured(seeds: readonly number[]): (Measured & { readonly planned: number })[] {
    return this.#candidates.map((candidate, i) => {
      const [planned, readings] = [seeds[i] as number, [] as Reading[]];
      for (let trial = i; readings.length < planned && this.results.has(trial); trial += seeds.length)
        readings.push(this.results.get(trial) as Reading);
      return { ...candidate, readings, planned };
    });
  }

  /** Moves on to the first round that lacks runs, if there is one. No trial may be running. */
  #advance(): Promise<void> {
    this.#advancing ??= roundFrom(this.#round, this.#study, (seeds) => {
      const measured = this.#measured(seeds);
      return measured.every(({ readings, planned }) => readings.length === planned) ? measured : undefined;
    }).then((round) => {
      this.#isRaceOver = round === this.#round;
      this.#round = round;
      this.#advancing = undefined;
      if (!this.#isRaceOver) this.rewind();
    });
    return this.#advancing;
  }

  protected isInvalid({ validity }: Reading): boolean {
    return validity === "invalid";
  }

  protected taskAt(trial: number): TuneTask {
    const { length } = this.#candidates;
    const { plan, networkFaults, ramp } = this.#candidates[trial % length] as Candidate;
    const { limits, margin } = this.#study;
    return {
      plan,
      networkFaults,
      seed: this.#study.first + Math.floor(trial / length),
      wanted: this.#study.metrics,
      keep: !this.#hasReportBefore(trial),
      isExample: trial < length,
      ...(ramp && { capacity: { limits, margin, ...ramp } }),
    };
  }

  override next(engine: Engine<Listed<Reading>>): Promise<void> | undefined {
    if (this.#unmeasured() !== undefined && this.#firstStored.size === 0) return undefined;
    const trial: Promise<void> | undefined = super
      .next(engine)
      ?.finally(() => trial && this.#running.delete(trial));
    if (trial !== undefined) this.#running.add(trial);
    if (trial !== undefined || !this.#study.addsSeeds || this.#isRaceOver) return trial;
    // A job that is given nothing ends, so it waits for the next round instead.
    return this.#running.size > 0 ? Promise.race(this.#running) : this.#advance();
  }

  override absorb(entry: Listed<Reading>): void {
    super.absorb(entry);
    const { trial, seconds, began = seconds } = entry;
    const candidate = trial % this.#candidates.length;
    this.#seconds[candidate] = (this.#seconds[candidate] ?? 0) + seconds - began;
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
    return decisive(this.#study).find((metric) => first.every(({ figures }) => !(metric in figures)));
  }

  /** Where the budget ended the study early, the seeds that not all candidates of the round had count only with their violations and required omissions. */
  async conclude(spent: Spent): Promise<Conclusion | undefined> {
    if (this.shard.count > 1) return undefined;
    const metric = this.#unmeasured();
    // A later seed that was running meanwhile may have found a violation, which no error may hide.
    if (metric !== undefined && this.tally.invalid === 0) {
      const sent = [...this.results.values()].flatMap(({ scope }) => scope?.checked ?? []);
      const kinds = [...new Set(sent.flatMap(({ kind, what }) => (kind === "operation" ? what : [])))];
      const made = kindOf(metric) === undefined ? "" : `, whose operations were ${listed(kinds)}`;
      const missing = [...this.results.values()].map((reading) => reading.missing?.[metric]).find(Boolean);
      const cause = missing ? `, since ${missing}` : `. It needs ${metricOf(metric).needs}`;
      const why = `${metric} has no data in the first ${PROBING_SEEDS} seeds${made}${cause}`;
      throw withoutData(this.#study, metric, why);
    }
    const { length } = this.#candidates;
    await this.#advance();
    const finished = this.#measured(this.#round.seeds);
    const seeds = Math.min(
      ...finished.map(({ readings, planned }) => (readings.length < planned ? readings.length : Infinity)),
    );
    const isUnrated = seeds < 2;
    const inOrder = [...this.results].sort(([a], [b]) => a - b);
    const measured = finished.map((candidate, i) => {
      const readings = candidate.readings.slice(
        0,
        isUnrated ? undefined : Math.max(seeds, this.#round.earlier[i] ?? 0),
      );
      const own = inOrder.flatMap(([trial, reading]) => (trial % length === i ? reading : []));
      const firsts = new Set([
        own.findIndex((reading) => this.isInvalid(reading)),
        own.findIndex(({ scope }) => requiredIn(scope).length > 0),
      ]);
      const late = own.filter((_, at) => at >= readings.length && firsts.has(at)).map(withoutFigures);
      const spare = own.length - readings.length - late.length;
      return { ...candidate, readings: [...readings, ...late], spare };
    });
    if (isUnrated && (this.#session === undefined || isInterrupted(this.#session))) {
      const violations = measured.flatMap((each) => {
        const broken = violationIn(each);
        return broken ? violationSentence(each.setting, broken) : [];
      });
      // An interrupted campaign rejects with another error.
      for (const message of violations) this.#session?.notify({ kind: "warning", message });
      throw new UnfinishedStudy(this.results.size, this.count, violations);
    }
    if (this.#session === undefined) return conclude(this.#study, measured);
    const { project } = this.#session;
    const conclusion = conclude(
      this.#study,
      measured,
      isInterrupted(this.#session),
      this.#settings.overrides,
      (rated) => realCommand(this.#study, rated, this.#settings, project),
      this.#settings.skipped,
      isUnrated,
    );
    const times = measured.map(({ setting, network }, i) => ({
      setting,
      network,
      seconds: this.#seconds[i] ?? 0,
    }));
    const isOutOfTime = seeds < Infinity && !isInterrupted(this.#session);
    const outOfTime = isOutOfTime && {
      ...this.#shortage(spent),
      ...(isUnrated && { isUnrated }),
    };
    const rated = conclusion.rated.map((each) => ({
      ...each,
      server: each.server ?? { system: systemOf(each.plan, project).name, settings: [] },
    }));
    const whole = {
      ...conclusion,
      rated,
      times,
      ...(outOfTime && { outOfTime, scope: withShortage(conclusion.scope, outOfTime) }),
    };
    return publish(TUNINGS, whole, this.#session, async (each) => ({
      ...(await pageOfTuning(each, project)),
      ...(this.#started && { started: this.#started }),
    }));
  }

  /** How many runs the study needs until its next look, and how long one takes. */
  #shortage({ seconds }: Spent): OutOfTime {
    const done = this.results.size;
    const inRealTime = this.#candidates.map(({ plan, ramp }) => realSeconds(plan, ramp !== undefined));
    const secondsPerRun = done > 0 ? seconds / done : Math.max(seconds, ...inRealTime);
    return { done, needed: sumOf(this.#round.seeds), secondsPerRun };
  }
}
