/** What all stages of shrinking share: the best run so far, the budget, and the test that a candidate has to pass. */
import type { Fault } from "../../../core/fault.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { SearchableSystem } from "../../../core/plan/hints.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import {
  anomaliesOf,
  DURABILITY,
  type Failure,
  hasSymptom,
  hasWitness,
  isProbed,
  isSeen,
  isUnasked,
  LIVENESS,
  sameFailure,
  shows,
} from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { scripted } from "../../../core/script/recorded.ts";
import { withPlayableSchedule } from "../../../core/script/schedule.ts";
import type { ShrinkHints } from "../../../core/workload.ts";
import { KnownRuns } from "./known-runs.ts";
import { keepsLimits, outlastsLimit, unavoidability } from "./original-limits.ts";
import { PlanSpace } from "./plan-space.ts";

export interface ShrinkOptions {
  /** Runs a plan in the simulator. Throws UsageError if it cannot be run. */
  readonly run: (plan: Plan) => Promise<Run>;
  /**
   * Returns the fraction of the budget that is spent, before every run. At 1 the search ends with the best plan so far.
   */
  readonly spent: () => number;
  /** The plan's workload; without it, the values of calls stay as they are. */
  readonly workload?: ShrinkHints;
  /** The plan's system; without it, its options stay as they are, and no fault is tried that the plan does not name. */
  readonly system?: SearchableSystem;
  /**
   * True if the budget lasts for tens of runs, not thousands. The shrinker then reduces the given run instead of
   * searching for a short one.
   */
  readonly costly?: boolean;
  /** Small scripts by roles with the plan's settings, the likeliest first. They are tried before any search. */
  readonly guesses?: readonly Plan[];
  /** The plan of the same system and workload that sets nothing else; without it, the workload's options stay as they are. */
  readonly defaults?: Plan | undefined;
  /**
   * Returns a function that says which node was the leader at each time of a run. With this option, the shrinker also
   * tries to rewrite a short script with fixed times and nodes as steps that name nodes by their roles, such as the
   * leader.
   */
  readonly leadersIn?: (run: Run) => (time: Nanos) => NodeId | undefined;
  /** The faults that the plan may name; without them, a partition keeps its shape in a script by roles. */
  readonly faults?: readonly Fault[];
  /**
   * Returns the name under which a run's failure is reported. The shrinker keeps that name, unless only a run with
   * another name gets small.
   */
  readonly nameOf?: (plan: Plan, run: Run) => string | undefined;
  /**
   * Returns the standard name of an anomaly that several checkers report under names of their own.
   *
   * @hidden
   */
  readonly classOf?: (anomaly: string) => string;
  /** Called with each smaller plan that still fails. */
  readonly progress?: (plan: Plan) => void;
}

/** A run that fails. */
export interface Found {
  readonly plan: Plan;
  readonly run: Run;
  readonly failure: Failure;
}

/** After this share of the whole budget, no more calls are removed. */
export const THINNED = 0.95;
/** If more calls than this are left after the first round, the shrinker stops insisting on the failure's name. */
export const TOLERABLE = 10;
/** The most calls that a person takes in at once. */
export const READABLE = 8;
/** How many seeds are tried when a different run may fail with less. */
export const SEEDS = 4;
/** After so many costly runs in a row that removed nothing, a step gets only one seed, and then the stage ends. */
const FRUITLESS = { seeds: 15, runs: 50 };
/** Seconds that are added between two calls. */
const SLACKS = [0, 0.002, 0.006];

export class Shrinking {
  readonly options: ShrinkOptions;
  readonly hints: ShrinkHints;
  readonly space: PlanSpace;
  /** The failures of the original run, those that clients saw first. */
  readonly all: readonly Failure[];
  /** The failures that currently count. */
  failures: readonly Failure[];
  /** Whether clients must see an anomaly, whichever signature is kept. */
  needsSymptom = false;
  /** Whether a run must have the name of the original run's failure. */
  keepsName = true;
  best: Found;
  /** Returns the share of the present stage's budget that is spent. No run starts once that is `allowed`. */
  spent: () => number;
  allowed = 1;
  readonly runs: KnownRuns;
  /** Whether the budget ended while calls were still being removed. */
  isCutShort = false;
  /** The share of the budget that the longest run took. No run starts with less than that left. */
  #costliest = 0;
  /** How many runs had been made at the last gain. */
  #gainedAt = 0;
  /** Whether the run without the planted bug is left to the end of a stage. */
  #defersControl = false;
  /**
   * Whether a run with faults must still prove that a write is lost, and not just that a read is stale. A rule that was
   * broken inside says more than either.
   */
  readonly #needsLoss: boolean;
  /** What a client saw is never given up for a smaller run in which a rule is only broken inside. */
  readonly #needsWitness: boolean;
  readonly #original: Found;
  /** An outage has none to keep, since it gets another name once its fault is a step. */
  readonly #name: string | undefined;

  constructor(options: ShrinkOptions, failures: readonly Failure[], first: Found) {
    this.options = options;
    this.hints = options.workload ?? {};
    this.space = new PlanSpace(first.plan, options.system, options.defaults);
    const kept = failures.filter(
      (failure) => failure === first.failure || mayReplace(failure, first.failure, options),
    );
    this.failures = [
      ...kept.filter(({ checker }) => isSeen(checker)),
      ...kept.filter(({ checker }) => !isSeen(checker)),
    ];
    this.all = this.failures;
    this.best = first;
    this.#original = first;
    this.spent = options.spent;
    this.runs = new KnownRuns((plan) => this.#timed(plan), first);
    this.#needsWitness = hasWitness(first.run.result) && isSeen(first.failure.checker);
    this.#name = LIVENESS.has(first.failure.checker) ? undefined : options.nameOf?.(first.plan, first.run);
    this.#needsLoss =
      kept.some(({ checker }) => checker === DURABILITY) && kept.every(({ checker }) => isSeen(checker));
  }

  get plan(): Plan {
    return this.best.plan;
  }

  get isOver(): boolean {
    const isSpent = this.spent() >= this.allowed || this.options.spent() + this.#costliest >= 1;
    return isSpent || this.#fruitless >= FRUITLESS.runs;
  }

  /** The costly runs since the last gain. Services get few seeds anyway, and steps by roles few runs. */
  get #fruitless(): number {
    const { services, script, scriptSteps } = this.plan;
    const counts =
      this.options.costly === true && script !== undefined && (services ?? scriptSteps) === undefined;
    return counts ? this.runs.count - this.#gainedAt : 0;
  }

  isRenamed({ plan, run }: Found): boolean {
    if (this.#name === undefined || run === this.#original.run) return false;
    // A read of an old value says more than a response with an old revision, although both have this name.
    const hasOldValue = ({ result }: Run): boolean => anomaliesOf(result, "linearizable").length > 0;
    if (this.#name === "Stale read" && hasOldValue(this.#original.run) && !hasOldValue(run)) return true;
    return this.options.nameOf?.(plan, run) !== this.#name;
  }

  /** Forgets the fruitless runs, for a stage that tries something else. */
  renewPatience(): void {
    this.#gainedAt = this.runs.count;
  }

  acceptSeeds(script: readonly ScriptedCall[], seeds: number): Promise<boolean> {
    return this.acceptAny(scripted(this.plan, script), seeds);
  }

  /** Also tries the script with more room between its calls, in case one no longer ends before the next begins. */
  async acceptSpaced(plan: Plan): Promise<boolean> {
    for (const slack of SLACKS) {
      const script = (plan.script ?? []).map((call, i) => ({ ...call, at: call.at + i * slack }));
      if (await this.accept(scripted(plan, script))) return true;
    }
    return false;
  }

  async acceptAny(plan: Plan, seeds: number): Promise<boolean> {
    for (let i = 0; i < (this.#fruitless < FRUITLESS.seeds ? seeds : Math.min(1, seeds)); i++)
      if (await this.accept({ ...plan, seed: plan.seed + i })) return true;
    return false;
  }

  async accept(plan: Plan): Promise<boolean> {
    const found = await this.fail(plan);
    if (found === undefined) return false;
    this.take(found);
    return true;
  }

  take(found: Found): void {
    if (callsOf(found.plan) < callsOf(this.plan)) this.renewPatience();
    this.best = found;
    this.options.progress?.(found.plan);
  }

  /** Forgets what the search has found and insisted on, but not its runs. */
  startFrom(found: Found): void {
    this.best = found;
    this.failures = this.all;
    this.needsSymptom = false;
  }

  /**
   * Runs a stage, and only its result without the planted bug. If that fails too, the stage is repeated with such a
   * control for each step. A budget for costly runs would not last for that, so they have their controls at once.
   */
  async controlled(stage: () => Promise<void>): Promise<void> {
    const { best, failures, needsSymptom } = this;
    this.#defersControl = this.options.costly !== true;
    await stage();
    this.#defersControl = false;
    if (this.best === best || !(await this.failsAnyway(this.best))) return;
    Object.assign(this, { best, failures, needsSymptom });
    await stage();
  }

  /** Whether a script also fails without the planted bug, and so says nothing about it. */
  async failsAnyway({ plan, failure }: Found): Promise<boolean> {
    if (plan.bug === "" || plan.script === undefined) return false;
    const control = await this.runs.failing({ ...plan, bug: "" });
    return control !== undefined && shows(control.run.result, failure);
  }

  /** The run of a plan, if it fails as the first one did. */
  async fail(plan: Plan, failures = this.failures, keepsName = this.keepsName): Promise<Found | undefined> {
    const known =
      this.isOver || !keepsLimits(plan, this.#original)
        ? undefined
        : await this.runs.failing(withPlayableSchedule(plan));
    if (known === undefined) return undefined;
    const { result } = known.run;
    const failure = sameFailure(failures, result);
    if (failure === undefined || isUnasked(known.run, failure)) return undefined;
    // The probes call every operation, so they would stand in for those that tell this bug from another.
    if (isProbed(known.run, failure) && !isProbed(this.best.run, this.best.failure)) return undefined;
    if (this.needsSymptom && !hasSymptom(result)) return undefined;
    if (this.#needsWitness && !hasWitness(result)) return undefined;
    if (this.#needsLoss && plan.faults.length > 0 && anomaliesOf(result, DURABILITY).length === 0)
      return undefined;
    const found = { ...known, failure };
    if (outlastsLimit(found, this.#original)) return undefined;
    if (unavoidability(found) > unavoidability(this.#original)) return undefined;
    if (keepsName && this.isRenamed(found)) return undefined;
    return this.#defersControl || !(await this.failsAnyway(found)) ? found : undefined;
  }

  async #timed(plan: Plan): Promise<Run> {
    const before = this.options.spent();
    const run = await this.options.run(plan);
    this.#costliest = Math.max(this.#costliest, this.options.spent() - before);
    return run;
  }
}

/**
 * Whether another failure of the original run may take the place of the reported one. Two kinds of wrong response may be
 * two bugs, and the easier one would win. A broken rule explains wrong responses, and a lost write is also a wrong read.
 */
function mayReplace(
  other: Failure,
  reported: Failure,
  { classOf = (anomaly) => anomaly }: ShrinkOptions,
): boolean {
  if (LIVENESS.has(other.checker)) return false;
  const isResponse = ({ checker }: Failure): boolean =>
    isSeen(checker) && checker !== DURABILITY && !LIVENESS.has(checker);
  if (!isResponse(other) || !isResponse(reported)) return true;
  return other.checker === reported.checker
    ? other.anomaly === reported.anomaly
    : classOf(other.anomaly) === classOf(reported.anomaly);
}

/** The length of a plan's script. */
export function callsOf({ script }: Plan): number {
  return script?.length ?? Infinity;
}
