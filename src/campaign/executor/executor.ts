/** The interface between a campaign, which decides which trials to run, and the threads or queue that run them. */

import type { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import type { Cutoff } from "../../../core/runtime/cutoff.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Project } from "../../project/config.ts";
import type { StoredRun } from "../../run/stored-run.ts";
import type { RunDirectory } from "../../store/run-directory.ts";
import { type Breakdown, breakdown } from "../trial.ts";

/** What a trial may use of the machine that it runs on. */
export interface TrialContext {
  readonly project: Project;
  /** Cuts the trial's runs short. A trial rejects if that has left it without a verdict: see `unlessCutInVain`. */
  readonly cutoff?: Cutoff | undefined;
  /** Reports violations that the trial has yet to confirm, each as "checker: anomaly". A queue does not pass them on. */
  suspect?(signatures: readonly string[]): void;
  /** Reports that these suspects have turned out to be no violations. */
  dismiss?(signatures: readonly string[]): void;
  /**
   * Runs a plan into a new run directory. If that is on another machine, the directory is sent to the coordinator's
   * store, and its path is corrected wherever the trial's result has it.
   * `failed` is an earlier run of the plan. Its failure is reported as by `suspect`.
   */
  keep(plan: PlanInput, failed?: Run): Promise<StoredRun>;
  /** Like `keep`, but removes the directory unless `wanted` returns true for the finished run. */
  keepIf(
    plan: PlanInput,
    wanted: (run: Run, directory: RunDirectory) => boolean,
    options?: { readonly messages: boolean },
  ): Promise<StoredRun | undefined>;
}

/** A named function from a task to a result. Both travel as JSON: no Map, Set, NaN or class instance. */
export interface TrialKind<Task = unknown, Result = unknown> {
  readonly name: string;
  /** The schema of a task that came from another process. `plan` is the gate's schema, which it must use for every plan. */
  task(plan: z.ZodType<PlanInput>): z.ZodType<Task>;
  /** Whether a worker runs only one such task at a time, whatever its number of jobs. */
  isSerial?(task: Task): boolean;
  /** Whether its result is an object that gains the field `cpuSeconds`. */
  readonly reportsCpu?: boolean;
  run(task: Task, context: TrialContext): Promise<Result>;
}

export interface Executor {
  /** How many machines run trials at the moment; at least 1. */
  readonly machines: number;
  /**
   * Rejects on an internal error or a UsageError in the trial, or with ExecutorError. The real runs that the trial
   * begins on this machine are noted under `key`, or else under a hash of their plans. `unneeded` interrupts this
   * trial alone, unless it runs on a queue.
   */
  run<Task, Result>(
    kind: TrialKind<Task, Result>,
    task: Task,
    key?: string,
    unneeded?: AbortSignal,
  ): Promise<Result>;
  /**
   * Calls `step` repeatedly, in as many concurrent lanes as keep all workers busy. A lane ends when its `step` returns
   * false. Resolves when all lanes have ended, and rejects as soon as one step does.
   */
  saturate(step: () => Promise<boolean>): Promise<void>;
  /** The CPU time that this process and all workers have used so far. */
  cpuSeconds(): number;
  /** Abandons the running trials. */
  close(): Promise<void>;
}

/** The executor cannot run trials any more. The waiting trial is not at fault, and runs again on resume. */
export class ExecutorError extends UsageError {}

/** A budget or an interruption has ended a trial before it found a violation. The trial counts for nothing. */
export class OutOfTime extends ExecutorError {
  constructor() {
    super("the run was cut short");
  }
}

/** Whether the user's input caused an error of a trial. A wrapper that only says which trial it was does not hide that. */
export function isRefusal(error: unknown): boolean {
  return error instanceof UsageError || (error instanceof Error && isRefusal(error.cause));
}

/** Takes the error of a trial as its result, unless the executor has failed. */
export function asBreakdown(error: unknown): Breakdown {
  if (error instanceof ExecutorError) throw error;
  return breakdown(error);
}
