/** Runs the trials of a suite. It repeats a failure, and a real trial that was inconclusive. */

import type { PlanInput } from "../../../core/plan.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { whyScriptIsVacuous } from "../../../core/script/step-scope.ts";
import { bestEffort, reasonOf } from "../../run/best-effort.ts";
import { planFlags } from "../../run/repeat-line.ts";
import { notRepeated } from "../../run/repeatability.ts";
import { asBreakdown, type Executor, ExecutorError, isRefusal, OutOfTime } from "../executor/executor.ts";
import { scopeOfRun } from "../hunt/ledger.ts";
import { asRun, type HuntTask } from "../hunt/trial.ts";
import { whyIncomplete } from "../scope.ts";
import type { Decided, ScenarioTask } from "./scenario-trial.ts";
import type { HuntedCell } from "./searches/hunting.ts";
import { type Cell, isFirstTrial, isSimulated } from "./suite.ts";
import {
  type Attempt,
  distinct,
  failuresIn,
  isKept,
  type Kept,
  keyOf,
  kindsOf,
  type Trial,
} from "./trial.ts";
import { type Due, Turns } from "./turns.ts";

export interface Hands {
  /** Runs a simulated plan and keeps nothing. Rejects on an internal error. */
  simulate(plan: PlanInput): Promise<Attempt>;
  /** Like `simulate`, but stores the run if it is valid. */
  simulateAndKeep?(plan: PlanInput): Promise<Attempt | Kept>;
  /**
   * Runs a plan and stores the run. It is called for one plan at a time. `key` is that of the trial, if the run is real.
   * Rejects with OutOfTime if the run is cut short without a verdict.
   */
  perform(plan: PlanInput, key?: string): Promise<Kept>;
  /** The failing real run of a trial that was not recorded, because the suite was killed. */
  failedBefore?(key: string): Decided<Kept> | undefined;
  /** Like `perform`, for real clusters on other threads or machines. It may be called for several plans at a time. */
  performElsewhere?(plan: PlanInput, key: string): Promise<Kept>;
  /** The same for all the runs of a scenario. Its `perform` runs elsewhere if plans do. */
  readonly scenario?: {
    simulate(task: ScenarioTask): Promise<Decided<Attempt>>;
    perform(task: ScenarioTask, key: string): Promise<Decided<Kept>>;
  };
  /** Like `simulate`, for a run that a hunter has drawn. */
  simulateDrawn?(task: HuntTask): Promise<Attempt>;
  /** The hunt of a cell that is one. Every call for a cell returns the same hunt. */
  hunt?(cell: Cell): Pick<HuntedCell, "turn" | "hunter">;
  /** Runs and records a trial of a cell that explores. */
  explore?(cell: Cell, seed: number): Promise<void> | undefined;
  /** Gets each trial that begins, and returns what is awaited in its place. */
  follow?(cell: Cell, trial: Promise<void>): Promise<void>;
  /** Called when a trial is over, and for a real failure also before each rerun. The last call for a trial counts. */
  record(trial: Trial): void;
  /** Milliseconds that the suite has run. */
  elapsed(): number;
}

interface Outcome {
  /** In a hunt, the strategy that drew the plan. */
  readonly strategy?: string | undefined;
  readonly attempt: Attempt;
  readonly kept?: Kept;
  readonly failed?: Trial["failed"];
  readonly retried?: Trial["retried"];
  /** The reruns of a real cluster that failed too. */
  readonly reruns?: readonly Attempt[];
  /** The plan that a hunt drew, or the variation of a scenario that decided. */
  readonly plan?: PlanInput | undefined;
}

/** Makes the runs of one trial. In a hunt, the plan is that of `task`. */
type Performance = (plan: PlanInput, task?: HuntTask) => Promise<Outcome>;

/**
 * A function that begins the next trial which `done` lacks, or holds as broken, if one is due. Its promise rejects only
 * with ExecutorError.
 */
export function schedule(
  cells: readonly Cell[],
  done: readonly Trial[],
  hands: Hands,
  executor: Pick<Executor, "machines">,
  clustersPerMachine = 1,
): () => Promise<void> | undefined {
  const completed = done.filter(({ status }) => status !== "broken");
  const over = new Set(completed.map(keyOf));
  const runner = new TrialRunner(completed, hands);
  const turns = new Turns(cells, over, () => hands.elapsed());
  const begin = (trial: Due): Promise<void> | undefined => {
    if (trial.cell.explore) return hands.explore?.(trial.cell, trial.seed);
    return isSimulated(trial.cell) ? runner.simulated(trial) : runner.real(trial);
  };
  return () =>
    turns.begin(executor.machines * clustersPerMachine, (due) => {
      const trial = begin(due);
      return (trial && hands.follow?.(due.cell, trial)) ?? trial;
    });
}

/** Why a run counts neither as a pass nor as a failure, if so. A fault need only take effect in one trial of a cell. */
function whyInconclusive(attempt: Attempt, cell: Cell, earlier: readonly Trial[]): string | undefined {
  if (attempt.validity === "invalid") return undefined;
  if (attempt.validity === "unknown") return attempt.summary.split("\n", 1)[0];
  const own = earlier.filter((trial) => trial.cell === cell.id);
  const idle = cell.hunt ? [] : ineffectiveFaults([...own, attempt], cell.plan);
  const incomplete = whyIncomplete([attempt]);
  if (incomplete !== undefined || idle.length === 0) return incomplete;
  return whyScriptIsVacuous([...own, attempt], cell.plan) ?? `${idle.join(", ")} never took effect`;
}

function unlessOutOfTime(error: unknown): undefined {
  if (!(error instanceof OutOfTime)) throw error;
}

/** The outcome of a real failure whose plan has had these further runs. */
function withReruns(first: Kept, further: readonly Kept[]): Outcome {
  const reruns = further.filter(({ validity }) => validity === "invalid");
  const later = reruns.flatMap(({ failures, run }) => failures.map((failure) => ({ ...failure, run })));
  const attempt = { ...first, failures: distinct([...first.failures, ...later]) };
  return { attempt, kept: first, reruns, failed: { times: 1 + reruns.length, of: 1 + further.length } };
}

class TrialRunner {
  readonly #hands: Hands;
  /** For each kind of failure, the lowest seed of which a run is kept: the order in which trials end must not matter. */
  readonly #kept = new Map<string, number>();
  /** The trials that were resumed, and the real trials since. */
  readonly #earlier: Trial[];
  #performing: Promise<unknown> = Promise.resolve();

  constructor(done: readonly Trial[], hands: Hands) {
    this.#hands = hands;
    this.#earlier = [...done];
    for (const trial of done.filter(({ run }) => run !== undefined))
      this.#isFirst(kindsOf(trial.cell, failuresIn(trial), trial.status), trial.seed);
  }

  /** A failure of a kind that is new to the cell is run again and stored. The second run must match event for event. */
  async simulated({ cell, seed }: Due): Promise<void> {
    await this.#guard(cell, seed, async (given, task) => {
      const drawn = task && (await this.#hands.simulateDrawn?.(task));
      if (task && drawn) return this.#confirm(cell, seed, asRun(task, drawn).plan, drawn);
      const decided =
        cell.scenario && (await this.#hands.scenario?.simulate({ ...cell.scenario, plan: given, seed }));
      return { ...(await this.#confirm(cell, seed, decided?.plan ?? given, decided)), plan: decided?.plan };
    });
  }

  async #confirm(cell: Cell, seed: number, plan: PlanInput, known: Attempt | undefined): Promise<Outcome> {
    const isWanted = isFirstTrial(cell, seed) && (known?.validity ?? "valid") === "valid";
    const own = isWanted ? await this.#hands.simulateAndKeep?.(plan) : undefined;
    if (own !== undefined && isKept(own) && own.validity === "invalid") return { attempt: own, kept: own };
    // A run that is stored records its messages, so it may run out of memory where another does not.
    const attempt = known ?? (own && !own.outOfMemory ? own : await this.#hands.simulate(plan));
    if (own !== undefined && isKept(own) && attempt.validity === "valid") return { attempt, kept: own };
    if (isKept(attempt)) return { attempt, kept: attempt };
    if (
      attempt.validity === "valid" ||
      !this.#isFirst(kindsOf(cell.id, attempt.failures, attempt.validity), seed)
    )
      return { attempt };
    const again = await this.#perform(plan).catch(unlessOutOfTime);
    if (again === undefined) return { attempt };
    // Memory runs short at another event each time, so only one of the two may have reached a violation.
    if (attempt.outOfMemory ?? again.outOfMemory)
      return attempt.validity === "invalid" && again.validity !== "invalid"
        ? { attempt }
        : { attempt: again, kept: again };
    if (again.traceHash !== attempt.traceHash)
      throw notRepeated(again, `two runs of one plan differ; the second is in ${again.run}`);
    return { attempt, kept: again, failed: { times: 2, of: 2 } };
  }

  /** An inconclusive plan runs once more. A failing plan is run again too, but only to report how often it fails. */
  async real({ cell, seed }: Due): Promise<void> {
    const key = keyOf({ cell: cell.id, seed });
    const before = this.#hands.failedBefore?.(key);
    if (before !== undefined)
      return this.#hands.record(abandonedTrial(cell, seed, before, this.#hands.elapsed()));
    await this.#guard(cell, seed, async (given) => {
      const began = this.#hands.elapsed();
      const perform = (plan: PlanInput): Promise<Kept> =>
        this.#hands.performElsewhere?.(plan, key) ?? this.#perform(plan, key);
      const decide = async (): Promise<Decided<Kept>> =>
        (cell.scenario && (await this.#performScenario({ ...cell.scenario, plan: given, seed }, key))) ?? {
          ...(await perform(given)),
          plan: given,
        };
      const first = await decide();
      const why = whyInconclusive(first, cell, this.#earlier);
      const second =
        why === undefined
          ? undefined
          : await bestEffort("the second run of an inconclusive test", () => decide().catch(unlessOutOfTime));
      const ending =
        second && (whyInconclusive(second, cell, this.#earlier) === undefined ? second.validity : "unknown");
      const retried: Trial["retried"] =
        why === undefined ? undefined : { why, run: first.run, second: ending ?? "unfinished" };
      const { plan, ...attempt } = second ?? first;
      if (attempt.validity !== "invalid") return { attempt, kept: attempt, retried };
      const reruns: Kept[] = [];
      const soFar = (): Outcome => ({
        ...withReruns(attempt, reruns),
        retried,
        plan: cell.hunt || cell.scenario ? plan : undefined,
      });
      while (reruns.length < cell.reruns) {
        // The failure counts, whatever keeps it from being repeated: a kill, the budget, or an error.
        this.#record(cell, seed, began, soFar());
        const again = await bestEffort("the rerun of a failure", () => perform(plan).catch(unlessOutOfTime));
        if (again === undefined) break;
        reruns.push(again);
      }
      return soFar();
    });
  }

  #perform(plan: PlanInput, key?: string): Promise<Kept> {
    return this.#inTurn(() => this.#hands.perform(plan, key));
  }

  async #performScenario(task: ScenarioTask, key: string): Promise<Decided<Kept> | undefined> {
    const perform = async () => this.#hands.scenario?.perform(task, key);
    return this.#hands.performElsewhere === undefined ? this.#inTurn(perform) : perform();
  }

  /** A simulated run that is kept would hold up the clients of a real cluster. */
  #inTurn<Result>(perform: () => Promise<Result>): Promise<Result> {
    const performed = this.#performing.then(perform);
    this.#performing = performed.catch(() => {});
    return performed;
  }

  #isFirst(kinds: readonly string[], seed: number): boolean {
    const first = kinds.filter((kind) => seed < (this.#kept.get(kind) ?? Number.POSITIVE_INFINITY));
    for (const kind of first) this.#kept.set(kind, seed);
    return first.length > 0;
  }

  /** In a hunt, `seed` only numbers the trial. Undefined if the hunt's turn has ended without a run. */
  async #withPlan(cell: Cell, seed: number, run: Performance): Promise<Outcome | undefined> {
    const hunt = cell.hunt && this.#hands.hunt?.(cell);
    if (hunt === undefined) return run(cell.scenario ? cell.plan : { ...cell.plan, seed });
    return hunt.turn(seed, async (task) => {
      const outcome = await run(task.plan, task).catch((error: unknown) => {
        hunt.hunter.absorb(task, asBreakdown(error));
        throw new Error(`in run ${planFlags(task.plan)}`, { cause: error });
      });
      hunt.hunter.absorb(task, outcome.attempt);
      const attempt = { ...outcome.attempt, scope: mergeScopes([scopeOfRun(task.draft, outcome.attempt)]) };
      return { ...outcome, attempt, plan: asRun(task, attempt).plan, strategy: task.strategy };
    });
  }

  #record(cell: Cell, seed: number, began: number, outcome: Outcome): void {
    const trial = { ...trialOf(cell, seed, outcome, this.#hands.elapsed()), began };
    if (!isSimulated(cell)) this.#earlier.push(trial);
    this.#hands.record(trial);
  }

  async #guard(cell: Cell, seed: number, run: Performance): Promise<void> {
    const began = this.#hands.elapsed();
    try {
      const outcome = await this.#withPlan(cell, seed, run);
      if (outcome !== undefined) this.#record(cell, seed, began, outcome);
    } catch (error) {
      if (error instanceof ExecutorError) throw error;
      this.#hands.record({
        cell: cell.id,
        seed,
        status: "broken",
        ...(isRefusal(error) && { refused: true }),
        summary: reasonOf(error),
        operations: 0,
        seconds: 0,
        faults: [],
        began,
        elapsed: this.#hands.elapsed(),
      });
    }
  }
}

function trialOf(
  cell: Cell,
  seed: number,
  { attempt, kept, failed, retried, reruns = [], plan, strategy = "unrecorded" }: Outcome,
  elapsed: number,
): Trial {
  const { validity, summary, failures, counts, faults, figures, phenomena, scope, assertions } = attempt;
  const { runs, injections, workload, cpuSeconds } = attempt;
  const seen = [attempt, ...reruns].flatMap(({ violations, traits, duration }) =>
    traits ? { violations, traits, ...(duration && { duration }) } : [],
  );
  return {
    cell: cell.id,
    seed,
    status: validity,
    summary,
    scope,
    ...(cell.hunt && workload && { strategy, workload, ...(cpuSeconds !== undefined && { cpuSeconds }) }),
    ...(assertions && { assertions }),
    ...(failures.length > 0 && { failures }),
    ...(seen.length > 0 && { seen, ...(plan && { plan: { ...plan } }) }),
    ...(runs !== undefined && { runs }),
    operations: counts.operations,
    ...(injections !== undefined && { injections }),
    seconds: counts.virtualSeconds,
    faults,
    ...(attempt.missedSteps && { missedSteps: attempt.missedSteps }),
    figures,
    ...(attempt.lowerBounds && { lowerBounds: attempt.lowerBounds }),
    ...(cell.isMeasuring && {
      isMeasuring: true,
      ...(seen.length > 0 && { plan: { ...cell.plan, seed } }),
      ...(attempt.histograms && { histograms: attempt.histograms }),
      ...(attempt.missing && { missing: attempt.missing }),
    }),
    ...(attempt.isWhole && { isWhole: true }),
    ...(attempt.outside && { outside: attempt.outside }),
    ...(phenomena && { phenomena }),
    ...(kept && { run: kept.run, repeat: kept.repeat }),
    ...(failed && { failed }),
    ...(retried && { retried }),
    elapsed,
  };
}

/** The trial that a failing real run stands for, if the suite was killed before it recorded that trial. */
export function abandonedTrial(cell: Cell, seed: number, run: Decided<Kept>, elapsed: number): Trial {
  const plan = cell.hunt || cell.scenario ? run.plan : undefined;
  return trialOf(cell, seed, { ...withReruns(run, []), plan }, elapsed);
}
