/** A session says how a campaign is run, as opposed to what it runs, and receives its events. */

import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import type { QueueAddress } from "../campaign/executor/queue/address.ts";
import type { Progress } from "../campaign/progress.ts";
import type { Rechecking } from "../campaign/recheck/rechecking.ts";
import type { Commits } from "../campaign/suite/limits/commits.ts";
import type { CellState } from "../campaign/suite/summary.ts";
import type { Project } from "../project/config.ts";
import type { Sources } from "../project/load.ts";
import type { Shard } from "../settings/shard.ts";
import type { Commit } from "../store/commit.ts";
import type { Gate } from "./gate/gate.ts";
import type { RunLocation } from "./run-report.ts";
import { type Ignored, type ShrunkRun, shrinkAndStore, usualShrinkBudget } from "./shrunk-run.ts";

/** `Own` are the events that only one kind of campaign has. */
export interface Session<Own = never> {
  readonly project: Project;
  /** The files from which worker threads load the project. Without them, trials run in the calling thread. */
  readonly sources?: Sources | undefined;
  /** The gate for the plans in a directory that is resumed or merged. */
  readonly gate: Gate;
  readonly rechecking: Rechecking;
  /** Undefined if a checkout cannot load the project. */
  readonly commits?: Commits | undefined;
  /** The file that gets the figures of a suite, so that they can be its reference. */
  readonly saveReference?: string | undefined;
  readonly store: string;
  /** A file that also gets the page. */
  readonly page?: string | undefined;
  /** How many trials run at once; by default one per core. */
  readonly jobs?: number | undefined;
  /** `timeout` is in seconds. */
  readonly queue?: { readonly address: QueueAddress; readonly timeout?: number | undefined } | undefined;
  readonly shard?: Shard | undefined;
  /** The directory of the campaign to continue. */
  readonly resume?: string | undefined;
  /** CPU-seconds for shrinking each finding. */
  readonly shrinkBudget?: number | undefined;
  /** Whether a suite leaves out the report of each test's first trial, which it stores even if that trial passes. */
  readonly storesNoPass?: boolean;
  readonly signal?: AbortSignal | undefined;
  /** Awaited before the first trial; rejects to refuse the campaign. */
  confirm?(plans: readonly PlanInput[]): Promise<void>;
  notify(event: CampaignEvent | Own): void;
}

/** What every campaign reports. */
export type CampaignEvent =
  | { readonly kind: "warning"; readonly message: string }
  /** Trials begin. `resume` is the command that continues them, if they are recorded. */
  | { readonly kind: "started"; readonly resume: string | undefined; readonly endsAtFinding?: boolean }
  | ({ readonly kind: "progress" } & Progress)
  | CellsEvent
  | CellEvent
  /**
   * A trial shows violations that are new, each as "checker: anomaly". They are confirmed once a stored run has them,
   * and `report` is that run's. An unconfirmed one is dismissed if further runs explain it.
   */
  | {
      readonly kind: "sighted";
      readonly signatures: readonly string[];
      readonly state: "unconfirmed" | "confirmed" | "dismissed";
      readonly report: string | undefined;
      readonly seconds: number;
    }
  /** No more trials run. The findings are reviewed next. */
  | { readonly kind: "stopped" }
  | { readonly kind: "shrinking"; readonly best: Plan; readonly cpuSeconds: number; readonly budget: number }
  /** If `isReviewed`, a finding is going to give its headline and its commands. */
  | { readonly kind: "shrunk"; readonly run: ShrunkRun; readonly isReviewed: boolean }
  /** `merge` is the command that gives the verdict of all shards. */
  | { readonly kind: "shard-finished"; readonly shard: Shard; readonly path: string; readonly merge: string };

/** A suite begins with the cells of these `ids`. */
export interface CellsEvent {
  readonly kind: "cells";
  readonly name: string;
  readonly commit: Commit | undefined;
  readonly ids: readonly string[];
}

/**
 * A cell of a suite has finished, has failed for the first time, or cannot run here. The review at the suite's end has
 * the last word: it decides whether a failure in the state `review` is an accepted finding, and may fail further cells,
 * which are then reported again.
 */
export interface CellEvent {
  readonly kind: "cell";
  readonly id: string;
  readonly state: CellState | "review";
  /** The cell's figures, or what is wrong with it. */
  readonly text: string;
}

export function isInterrupted({ signal }: Pick<Session, "signal">): boolean {
  return signal?.aborted === true;
}

interface Shrinking {
  readonly budget?: number | undefined;
  readonly ignored?: (run: Run) => Ignored;
  readonly isReviewed?: boolean;
  readonly failed?: Run | undefined;
  readonly original: RunLocation | undefined;
}

/** Shrinks a failing plan into the store, and reports how that goes. */
export async function shrinkIn(
  session: Session,
  plan: Plan,
  {
    budget = usualShrinkBudget([plan], session.project),
    ignored,
    original,
    failed,
    isReviewed = false,
  }: Shrinking,
): Promise<ShrunkRun> {
  const { project, store, signal } = session;
  const run = await shrinkAndStore(
    plan,
    project,
    { store, budget, isUsual: session.shrinkBudget === undefined, ignored, original, failed, signal },
    (best, cpuSeconds, limit) => session.notify({ kind: "shrinking", best, cpuSeconds, budget: limit }),
  );
  session.notify({ kind: "shrunk", run, isReviewed });
  return run;
}
