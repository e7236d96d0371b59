/** What findings need of the command that reviews or rechecks them. */

import type { Plan } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import type { Project } from "../project/config.ts";
import type { Sources } from "../project/load.ts";
import type { Gate } from "../run/gate/gate.ts";
import type { RunLocation } from "../run/run-report.ts";
import { type Ignored, type ShrunkRun, shrinkAndStore, usualShrinkBudget } from "../run/shrunk-run.ts";
import type { QueueAddress } from "../settings/queue-address.ts";
import type { Searched, SearchRequest } from "./search.ts";

export interface ReviewSession {
  readonly project: Project;
  /** The files from which worker threads load the project. Without them, trials run in the calling thread. */
  readonly sources?: Sources | undefined;
  /** The gate for stored plans. */
  readonly gate: Gate;
  readonly store: string;
  /** How many trials run at once; by default one per core. */
  readonly jobs?: number | undefined;
  /** `timeout` is in seconds. */
  readonly queue?: { readonly address: QueueAddress; readonly timeout?: number | undefined } | undefined;
  /** CPU-seconds for shrinking each finding. */
  readonly shrinkBudget?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The search that tests a fix. It is a campaign, and campaigns import findings, so it comes with the session. */
  search(request: SearchRequest, session: this): Promise<Searched>;
  notify(event: ShrinkEvent): void;
}

export type ShrinkEvent =
  | { readonly kind: "shrinking"; readonly best: Plan; readonly cpuSeconds: number; readonly budget: number }
  | { readonly kind: "shrunk"; readonly run: ShrunkRun };

export function isInterrupted({ signal }: Pick<ReviewSession, "signal">): boolean {
  return signal?.aborted === true;
}

interface Shrinking {
  readonly budget?: number | undefined;
  readonly ignored?: (run: Run) => Ignored;
  readonly failed?: Run | undefined;
  readonly original: RunLocation | undefined;
}

/** Shrinks a failing plan into the store, and reports how that goes. */
export async function shrinkIn(
  session: ReviewSession,
  plan: Plan,
  { budget = usualShrinkBudget([plan], session.project), ignored, original, failed }: Shrinking,
): Promise<ShrunkRun> {
  const { project, store, signal } = session;
  const run = await shrinkAndStore(
    plan,
    project,
    { store, budget, isUsual: session.shrinkBudget === undefined, ignored, original, failed, signal },
    (best, cpuSeconds, limit) => session.notify({ kind: "shrinking", best, cpuSeconds, budget: limit }),
  );
  session.notify({ kind: "shrunk", run });
  return run;
}
