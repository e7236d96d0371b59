/** What a worker thread of a sweep does: runs seeds one after the other and says what each came to. */

import type { Validity } from "../../core/checker.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { cellsOf } from "../../core/search/guidance.ts";
import { type Failure, failureOf } from "../../core/shrink/failure.ts";
import { runAndStore, type StoredRun } from "../run/stored-run.ts";
import type { RunSummary } from "./print.ts";
import { project } from "./project.ts";
import { tryPlan } from "./trial.ts";

export interface SweepTask {
  /** One for each seed. */
  readonly inputs: readonly PlanInput[];
  /** After a result like one of these, the other seeds are left. */
  readonly stopsAt: readonly Validity[];
  /** Whether to say what was reached. */
  readonly cells: boolean;
  /** Where to keep every run; nowhere if undefined. */
  readonly store: string | undefined;
}

export interface Attempt {
  readonly result: SeedResult;
  /** See `cellsOf`; none unless asked for. */
  readonly cells: readonly string[];
}

export interface SeedResult
  extends Pick<
    RunResult,
    "validity" | "vacuous" | "summary" | "counts" | "faults" | "reached" | "traceHash"
  > {
  readonly seed: number;
  /** Checkers that found something. */
  readonly found: readonly string[];
  /** Checkers that could not decide. */
  readonly undecided: readonly string[];
  /** Its signature, if it is invalid for a reason that has one. */
  readonly failure: Failure | undefined;
  /** If the run was stored. */
  readonly kept?: RunSummary;
}

/** One seed; says which it was if the harness breaks. */
async function attempt(input: PlanInput, store: string | undefined): Promise<Run | StoredRun> {
  try {
    return await (store === undefined ? tryPlan(input) : runAndStore(input, project(), store));
  } catch (error) {
    throw new Error(`seed ${input.seed}`, { cause: error });
  }
}

export default async function sweepSeeds(task: SweepTask): Promise<readonly Attempt[]> {
  const attempts: Attempt[] = [];
  for (const input of task.inputs) {
    const run = await attempt(input, task.store);
    const { validity, vacuous, summary, counts, faults, reached, traceHash, verdicts } = run.result;
    const saying = (what: Validity) =>
      verdicts.filter((verdict) => verdict.validity === what).map((verdict) => verdict.checker);
    const checkers = { found: saying("invalid"), undecided: saying("unknown") };
    const failure = failureOf(run.result);
    const seed = input.seed as number;
    const result = {
      seed,
      validity,
      vacuous,
      summary,
      counts,
      faults,
      reached,
      traceHash,
      ...checkers,
      failure,
    };
    const kept = "report" in run && {
      kept: { plan: run.plan, result: run.result, report: run.report, repeat: run.repeat },
    };
    attempts.push({ result: { ...result, ...kept }, cells: task.cells ? cellsOf(run) : [] });
    if (task.stopsAt.includes(validity)) break;
  }
  return attempts;
}
