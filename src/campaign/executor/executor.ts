/** The seam between what decides which trials to run (a campaign) and what runs them (threads, a queue). */

import type { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Project } from "../../project/config.ts";
import type { StoredRun } from "../../run/stored-run.ts";
import type { RunDirectory } from "../../store/run-directory.ts";

/** What a trial may use of the machine that it runs on. */
export interface TrialContext {
  readonly project: Project;
  /**
   * Runs a plan into a new run directory. If that is on another machine, the directory travels to the coordinator's
   * store, and its path is corrected wherever the trial's result has it.
   */
  keep(plan: PlanInput): Promise<StoredRun>;
  /** The same, but the directory is removed unless `wanted`, which sees the finished run, says otherwise. */
  keepIf(
    plan: PlanInput,
    wanted: (run: Run, directory: RunDirectory) => boolean,
  ): Promise<StoredRun | undefined>;
}

/** A named function from a task to a result. Both travel as JSON: no Map, Set, NaN or class instance. */
export interface TrialKind<Task = unknown, Result = unknown> {
  readonly name: string;
  /** The schema of a task that came from elsewhere. `plan` is the gate's, for every plan in it. */
  task(plan: z.ZodType<PlanInput>): z.ZodType<Task>;
  /** Whether a worker runs only one such task at a time, whatever its number of jobs. */
  isSerial?(task: Task): boolean;
  run(task: Task, context: TrialContext): Promise<Result>;
}

export interface Executor {
  /** That run trials at the moment; at least 1. */
  readonly machines: number;
  /** Rejects on an internal error in the trial, or with ExecutorError. */
  run<Task, Result>(kind: TrialKind<Task, Result>, task: Task): Promise<Result>;
  /**
   * Calls `step` over and over, as many calls at a time as keep all workers busy. A lane ends when its `step` gives
   * false. Resolves when all have ended; rejects as soon as one step does.
   */
  saturate(step: () => Promise<boolean>): Promise<void>;
  /** Used so far, by this process and all workers. */
  cpuSeconds(): number;
  /** Abandons the trials that are under way. */
  close(): Promise<void>;
}

/** No trial can be run any more. That says nothing of the trial that was waiting: it is still due. */
export class ExecutorError extends UsageError {}

/** An error and what caused it, in a line. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`;
}
