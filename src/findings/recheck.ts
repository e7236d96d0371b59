/** Runs the stored scripts of a finding. Nights and `bisect` ask only here, and `repro` adds the hunt of gone.ts. */

import { cpuClock } from "../../cluster/cpu-time.ts";
import { merged } from "../../core/plan/layers.ts";
import { type Plan, type PlanInput, parse } from "../../core/plan.ts";
import { isCutInVain } from "../../core/result/cut-short.ts";
import type { Run } from "../../core/runner/run.ts";
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { withTiming } from "../../core/script/play.ts";
import { withPlayableSchedule } from "../../core/script/schedule.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic } from "../registry.ts";
import { reasonOf } from "../run/best-effort.ts";
import { CpuBudget } from "../run/cpu-budget.ts";
import { resolve } from "../run/resolve.ts";
import { runInMemory } from "../run/stored-run.ts";
import { requirePlayable, whyUnplayable } from "../store/stored-plan.ts";
import { carryOver, symptomsOf } from "./backends/carry-over.ts";
import { checkersBehind, whyUnchecked } from "./changed-checks.ts";
import { explains, isSubset, type Pattern } from "./pattern.ts";
import { type Lab, NO_PLAN, type Presence, presenceAfter, presenceOf } from "./presence.ts";
import { type FindingRecord, reproducersIn } from "./records.ts";
import type { Reproducer, StoredPlan } from "./reproducer.ts";
import { isInterrupted, type ReviewSession } from "./session.ts";
import { isCondition, planWith, settingsOf, withSettings } from "./settings.ts";
import { type Sighting, seenIn, sightingsOf } from "./sightings.ts";
import { NO_TRAITS } from "./traits.ts";

export interface Terms {
  /** The settings to run its plans with. */
  readonly given: PlanInput;
  /** The file that the record came from. */
  readonly source: string;
  /** The limits for all runs together. */
  readonly cpuSeconds?: number | undefined;
  readonly trials?: number | undefined;
  /** The seconds that are left of `--budget`. */
  readonly secondsLeft?: (() => number) | undefined;
  /** Whether the passes so far have to do. */
  readonly isTimeUp?: (() => boolean) | undefined;
  /** The passes that other runs of the campaign have made for the best reproducer. */
  readonly passes?: number | undefined;
  /** Set if the caller's hunt stands in for a script that decides nothing. Otherwise the listed cases near it do. */
  readonly isHunted?: boolean;
  /** Set if a finding of the simulator is to be confirmed on real nodes. Then `trials` must be set too. */
  readonly isCarriedOver?: boolean;
  /** Chooses the seeds and timings. By default, each campaign that could not decide gets new ones. */
  readonly seed?: number | undefined;
  /** By default, a run stays in memory. */
  run?(plan: PlanInput): Promise<Run>;
  /** Called with the number of runs so far. */
  onRun?(runs: number): void;
}

export interface Rechecked extends Presence {
  /** What the failing plan showed. */
  readonly sighting?: Sighting | undefined;
  /** The run of that plan, unless a search of cases made it. */
  readonly run?: Run | undefined;
  /** Set if the failing plan is not the bug's own script, but one that a hunt of `repro` has found. */
  readonly foundIn?: "this hunt" | "an earlier hunt";
  /** The value of `--seed` with which `repro` makes the same runs, unless the first run has failed. */
  readonly seed?: number | undefined;
  /** The violations of its runs that do not look like the finding. */
  readonly otherSightings?: readonly Sighting[];
}

/** How many variations each campaign has to itself. */
const VARIATIONS = 100_000;
const SEEDS = 2 ** 31;

export async function recheck(
  record: FindingRecord,
  terms: Terms,
  session: ReviewSession,
): Promise<Rechecked> {
  const unchecked = whyUnchecked(record, terms.given, session.project);
  const hasSymptoms = terms.isCarriedOver && symptomsOf(record).length > 0;
  if (unchecked !== undefined && !hasSymptoms) return { ...NO_PLAN, why: unchecked };
  const lab = new FindingLab(record, terms, session);
  let presence = NO_PLAN;
  try {
    if (record.plans[0] !== undefined) {
      const shrunk = lab.read(record.plans[0]);
      const reproducers = reproducersIn(record).map((each, i) => ({
        ...each,
        plan: lab.read(each.plan),
        passes: i === 0 ? terms.passes : 0,
      }));
      const [best] = reproducers;
      presence =
        terms.isCarriedOver && best && !lab.keepsTimings
          ? await carryOver(best, shrunk, lab.read(record.plans.at(-1) ?? record.plans[0]), lab)
          : await decide(shrunk, reproducers, lab);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    presence = { ...presence, why: lab.limit() ?? `its plan cannot be run: ${reasonOf(error)}` };
  }
  const { runs, otherSightings, shown } = lab;
  const failure = presence.state === "there" && { ...shown, ...(runs > 1 && { seed: lab.seed }) };
  return { ...presence, runs, otherSightings, ...failure };
}

/** Reports the `runs` so far, and returns why the user allows no further run, if so. */
export function limitAfter(runs: number, terms: Terms, session: ReviewSession): string | undefined {
  const { trials = Infinity, secondsLeft = () => Infinity } = terms;
  terms.onRun?.(runs);
  if (isInterrupted(session)) return "its runs were interrupted";
  if (runs >= trials) return "the limit of runs is reached; raise --trials";
  return secondsLeft() <= 0 ? "the budget is used up; raise --budget" : undefined;
}

/** The stored plan with the settings of `given`. Throws UsageError, also if the gate refuses it. */
export function readPlan(
  stored: unknown,
  { given, source }: Pick<Terms, "given" | "source">,
  { gate, project }: Pick<ReviewSession, "gate" | "project">,
): Plan {
  requirePlayable(whyUnplayable(stored), source);
  const named = renamed(Object(stored), given.system, project);
  // A stored script that states no timing has failed without pauses.
  const plan = withSettings(withTiming(parse(gate.schema(source), named, source), "exact"), given);
  // The failure did not need the scheduled faults that its plan rules out.
  return withPlayableSchedule(
    resolve(given.place === undefined ? plan : { ...plan, place: given.place }, project),
  );
}

/** The plan for the `system` that has taken the place of its own, if the project no longer has that. */
function renamed(
  plan: StoredPlan,
  system: string | undefined,
  { systems }: ReviewSession["project"],
): StoredPlan {
  const { system: former } = plan;
  if (system === undefined || typeof former !== "string" || systems.some(({ name }) => name === former))
    return plan;
  const { [former]: options, ...rest } = plan;
  return { ...rest, system, ...(options !== undefined && { [system]: options }) };
}

/** A script keeps the conditions under which it has failed, unless the user gives them other values. */
export function withConditions(plan: StoredPlan, { patterns }: Pick<FindingRecord, "patterns">): StoredPlan {
  return merged({ ...planWith(patterns[0]?.settings ?? [], isCondition) }, plan);
}

async function decide(shrunk: Plan, reproducers: readonly Reproducer[], lab: FindingLab): Promise<Rechecked> {
  const [best] = reproducers;
  const isOther = JSON.stringify(best?.plan) !== JSON.stringify(shrunk);
  if (lab.keepsTimings) {
    // Any other plan may exceed what the scenario's author meant the system to survive, so none decides.
    const own = await presenceOf(reproducers, lab);
    if (own.state === "there" && isOther && isDeterministic(shrunk)) await lab.fails(shrunk);
    return own;
  }
  // The shrunk plan has the cause and the shortest report, so it gets the first chance.
  if (isOther && (isDeterministic(shrunk) || shrunk.script !== undefined) && (await lab.fails(shrunk)))
    return { ...presenceAfter(reproducers, 0), state: "there", why: undefined };
  const presence = await presenceOf(reproducers, lab);
  return presence.state === "unknown" && isDeterministic(shrunk)
    ? lab.exploreNear(shrunk, presence)
    : presence;
}

class FindingLab implements Lab {
  readonly seed: number;
  readonly first: number;
  readonly signatures: readonly string[];
  readonly checkers: readonly string[];
  readonly keepsTimings: boolean;
  readonly otherSightings: Sighting[] = [];
  runs = 0;
  shown: Pick<Rechecked, "sighting" | "run" | "failing"> | undefined;
  readonly #record: FindingRecord;
  readonly #terms: Terms;
  readonly #session: ReviewSession;
  readonly #spent = cpuClock();
  readonly #budget: CpuBudget;

  constructor(record: FindingRecord, terms: Terms, session: ReviewSession) {
    this.seed = terms.seed ?? record.misses;
    this.first = VARIATIONS * ((this.seed % SEEDS) + 1);
    this.signatures = record.patterns.map(({ signature }) => signature);
    this.checkers = checkersBehind(this.signatures);
    this.keepsTimings = reproducersIn(record).some((each) => each.keepsTimings);
    this.#record = record;
    this.#terms = terms;
    this.#session = session;
    this.#budget = new CpuBudget(terms.cpuSeconds ?? Infinity, session.signal);
  }

  read(stored: StoredPlan): Plan {
    return readPlan(withConditions(stored, this.#record), this.#terms, this.#session);
  }

  isTimeUp(): boolean {
    return this.#terms.isTimeUp?.() === true;
  }

  limit(): string | undefined {
    const { cpuSeconds = Infinity } = this.#terms;
    const limit = limitAfter(this.runs, this.#terms, this.#session);
    if (limit !== undefined) return limit;
    return this.#spent() >= cpuSeconds
      ? `its runs have reached the limit of ${cpuSeconds} CPU-seconds`
      : undefined;
  }

  async run(plan: PlanInput): Promise<Run> {
    const { project } = this.#session;
    const run = await this.#budget.spend(async (signal) => {
      const cutoff = new Cutoff();
      cutoff.follow(signal);
      const made = await (this.#terms.run?.(plan) ?? runInMemory(plan, project, undefined, { cutoff }));
      if (isCutInVain(made.result)) signal.throwIfAborted();
      return made;
    });
    this.runs++;
    return run;
  }

  shows(run: Run, plan: PlanInput): boolean {
    const sightings = sightingsOf(seenIn(run), plan, this.#terms.given);
    const sighting = this.#ownAmong(sightings);
    if (sighting === undefined) this.otherSightings.push(...sightings);
    else this.shown = { sighting, run, failing: plan };
    return sighting !== undefined;
  }

  async fails(plan: PlanInput): Promise<boolean> {
    return this.limit() === undefined && this.shows(await this.run(plan), plan);
  }

  /** If exploring has found the bug and its script decides nothing, all cases of its operations or its faults decide. */
  async exploreNear(shrunk: Plan, undecided: Presence): Promise<Presence> {
    const { given, isHunted } = this.#terms;
    const { workload, exploredCase, scriptSteps, faults } = shrunk;
    const isOfStore = scriptSteps !== undefined && this.#record.by === "explore";
    if (isHunted || (exploredCase === undefined && !isOfStore)) return undecided;
    const { seed = 0, ...input } = given;
    const before = this.runs;
    const { cases, failing, doubt } = await this.#session.search(
      {
        input: { ...input, workload, ...(isOfStore && { faults }) },
        seed,
        plan: shrunk,
        cases: "only",
        isOver: ({ runs }) => {
          this.runs = before + runs;
          return this.limit() !== undefined;
        },
        firstWanted: async (all) =>
          this.#ownAmong(all.map((each) => ({ ...each, given, settings: settingsOf(given, each.plans[0]) }))),
      },
      { ...this.#session, sources: undefined, notify() {} },
    );
    if (failing !== undefined) {
      this.shown = { sighting: { ...failing, trials: [] }, failing: failing.plans[0] };
      return { ...undecided, state: "there", why: undefined };
    }
    if (doubt !== undefined || undecided.isRefused) return undecided;
    return { ...undecided, state: "gone", why: undefined, explored: cases };
  }

  #ownAmong(sightings: readonly Sighting[]): Sighting | undefined {
    const { patterns, plans } = this.#record;
    const symptoms = this.#terms.isCarriedOver ? symptomsOf(this.#record) : [];
    const sighting =
      showing(patterns, sightings) ??
      sightings.find(({ violation }) => symptoms.includes(violation.signature));
    // A whole trial may call what the shrunk run does not need, and so fail by another bug of the same name.
    const isForeign = ({ traits, plans: [plan] }: Sighting): boolean =>
      plan.script === undefined &&
      plans[0]?.script !== undefined &&
      patterns.every(({ functions }) => functions.length > 0 && !isSubset(traits.functions, functions));
    return sighting === undefined || isForeign(sighting) ? undefined : sighting;
  }
}

/** The one of a run's sightings that is this finding. */
export function showing(patterns: readonly Pattern[], sightings: readonly Sighting[]): Sighting | undefined {
  return sightings.find((each) => {
    // A script that was shrunk only part of the way may lack some of what its trial had. Any lack of recovery is no fix.
    const any = { settings: [], unserved: undefined, stalled: undefined };
    const moot = { ...any, ...(each.plans[0].script !== undefined && NO_TRAITS) };
    return patterns.some((its) => explains({ ...its, ...moot }, each));
  });
}
