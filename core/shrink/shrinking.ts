/** What all stages of shrinking share: the best run so far, the budget, and the test that a candidate has to pass. */
import type { Plan, ScriptedCall } from "../plan.ts";
import type { Run } from "../runner/run.ts";
import type { SearchableSystem } from "../search/hints.ts";
import { UsageError } from "../usage-error.ts";
import type { ShrinkHints } from "../workload.ts";
import {
  anomaliesOf,
  DURABILITY,
  type Failure,
  hasSymptom,
  isSeen,
  isUnasked,
  LIVENESS,
  sameFailure,
  shows,
} from "./failure.ts";
import { PlanSpace } from "./plan-space.ts";
import { scripted } from "./script.ts";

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
  /** Returns a form of a small plan whose variations and other seeds cost less. The search goes on with it if it fails too. */
  readonly cheaper?: (plan: Plan) => Promise<Plan | undefined>;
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
/** If more calls than this are left after the first round, the shrinker stops insisting on an anomaly that clients saw. */
export const TOLERABLE = 10;
/** How many seeds are tried when a different run may fail with less. */
export const SEEDS = 4;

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
  best: Found;
  /** This round's range of the budget, and the share of it that may be used at the moment. */
  budget = { from: 0, size: 1 };
  allowed = 1;
  runs = 1;
  /** Whether the budget ended while calls were still being removed. */
  isCutShort = false;
  /** The share of the budget that the longest run took. No run starts with less than that left. */
  #costliest = 0;
  /** The share of the budget that the last run took. */
  lastCost: number;
  /** A cache of costly plans that have passed, since the stages try the same ones again. */
  readonly #passed = new Set<string>();
  /**
   * Whether a run with faults must still prove that a write is lost, and not just that a read is stale. A rule that was
   * broken inside says more than either.
   */
  readonly #needsLoss: boolean;

  constructor(options: ShrinkOptions, failures: readonly Failure[], first: Found) {
    this.options = options;
    this.hints = options.workload ?? {};
    this.space = new PlanSpace(first.plan, options.system);
    const kept = failures.filter((failure) => failure === first.failure || !LIVENESS.has(failure.checker));
    this.failures = [
      ...kept.filter(({ checker }) => isSeen(checker)),
      ...kept.filter(({ checker }) => !isSeen(checker)),
    ];
    this.all = this.failures;
    this.best = first;
    this.lastCost = options.spent();
    this.#needsLoss =
      kept.some(({ checker }) => checker === DURABILITY) && kept.every(({ checker }) => isSeen(checker));
  }

  get plan(): Plan {
    return this.best.plan;
  }

  get spent(): number {
    return (this.options.spent() - this.budget.from) / this.budget.size;
  }

  get isOver(): boolean {
    return this.spent >= this.allowed || this.options.spent() + this.#costliest >= 1;
  }

  acceptSeeds(script: readonly ScriptedCall[], seeds: number): Promise<boolean> {
    return this.acceptAny(scripted(this.plan, script), seeds);
  }

  async acceptAny(plan: Plan, seeds: number): Promise<boolean> {
    for (let i = 0; i < seeds; i++) if (await this.accept({ ...plan, seed: plan.seed + i })) return true;
    return false;
  }

  async accept(plan: Plan): Promise<boolean> {
    const found = await this.fail(plan);
    if (found === undefined) return false;
    this.take(found);
    return true;
  }

  take(found: Found): void {
    this.best = found;
    this.options.progress?.(found.plan);
  }

  /** Whether a script also fails without the planted bug, and so says nothing about it. */
  async #failsAnyway(plan: Plan, failure: Failure): Promise<boolean> {
    if (plan.bug === "" || plan.script === undefined) return false;
    this.runs++;
    const { result } = await this.options.run({ ...plan, bug: "" });
    return shows(result, failure);
  }

  /** The run of a plan, if it fails as the first one did. */
  async fail(plan: Plan, failures = this.failures): Promise<Found | undefined> {
    const key = this.options.costly === true ? JSON.stringify(plan) : undefined;
    if (this.isOver || (key !== undefined && this.#passed.has(key))) return undefined;
    this.runs++;
    try {
      const before = this.options.spent();
      const run = await this.options.run(plan);
      this.lastCost = this.options.spent() - before;
      this.#costliest = Math.max(this.#costliest, this.lastCost);
      if (key !== undefined && run.result.validity !== "invalid") this.#passed.add(key);
      const failure = sameFailure(failures, run.result);
      if (this.needsSymptom && !hasSymptom(run.result)) return undefined;
      if (this.#needsLoss && plan.faults.length > 0 && anomaliesOf(run.result, DURABILITY).length === 0)
        return undefined;
      if (failure === undefined || isUnasked(run, failure) || (await this.#failsAnyway(plan, failure)))
        return undefined;
      return { plan, run, failure };
    } catch (error) {
      // Some simpler plans cannot be run: a partition of one node, or a setting that contradicts another.
      if (error instanceof UsageError) return undefined;
      throw error;
    }
  }
}

/** The length of a plan's script. */
export function callsOf({ script }: Plan): number {
  return script?.length ?? Infinity;
}
