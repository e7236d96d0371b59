/** Where a campaign's trials run: in the calling thread, on worker threads, or on the workers of a queue. */

import { availableParallelism } from "node:os";
import type Tinypool from "tinypool";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import { noteLostWrite } from "../../../cluster/full-disk.ts";
import { awaitReapers } from "../../../cluster/real/host/resources.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { Cutoff } from "../../../core/runtime/cutoff.ts";
import { areReportsHeld } from "../../run/held-reports.ts";
import { placeIn } from "../../run/resolve.ts";
import { storeReport } from "../../run/run-report.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Session } from "../session.ts";
import type { Sighted } from "../sighted.ts";
import type { BegunRuns } from "./begun-runs.ts";
import type { Executor, TrialKind } from "./executor.ts";
import { Lanes } from "./lanes.ts";
import { awaitTrial, PATIENCE_MS } from "./patience.ts";
import { closePool, workerPool } from "./pool.ts";
import { runInPool } from "./pooled-trial.ts";
import { connect } from "./queue/connection.ts";
import { Coordinator } from "./queue/coordinator.ts";
import { type Assignment, type Completion, type Line, rethrow, runTrial } from "./threads.ts";

export const TRIAL_WORKER = "src/campaign/trial-worker";
/** The default of `--queue-timeout`, in seconds. */
export const QUEUE_TIMEOUT = 60;

/** What a campaign requires of its executor. */
export interface Needs {
  /** The plans as the user wrote them. The gate must know them to resume the campaign. */
  readonly plans: readonly PlanInput[];
  /** How many trials run at once. It overrides the session's `jobs`. */
  readonly jobs?: number | undefined;
  /** More trials than so many run only while the machine has room, unless the user has chosen the number of jobs. */
  readonly fewestJobs?: number | undefined;
  /** Whether the next trial may boot its real cluster while the previous one is being checked. */
  readonly overlaps?: boolean;
  /** Whether each trial needs a process to itself, to measure its CPU time. */
  readonly isTimed?: boolean;
  /** Whether the first trial is likely to be the last. It then runs alone in this thread, and no other thread starts before its end. */
  readonly mayEndAtOnce?: boolean;
}

/**
 * How many trials run at once on this machine. Simulations cannot share a thread, and runs cannot share an attached
 * cluster.
 */
export function jobsIn(session: Session, needs: Needs): number {
  const { sources, jobs = availableParallelism() } = session;
  return isShared(session, needs) ? 1 : (needs.jobs ?? (sources === undefined ? 1 : jobs));
}

function isShared({ project }: Session, { plans }: Needs): boolean {
  return plans.some((plan) =>
    project.backends.some((backend) => backend.isShared && backend.name === placeIn(plan, project)),
  );
}

/** Rejects with UsageError if the queue cannot be reached. A campaign calls it before it writes anything. */
export async function requireQueue({ queue }: Session): Promise<void> {
  if (queue !== undefined) (await connect(queue.address)).redis.disconnect();
}

/**
 * Opens an executor, which the caller closes. `lineage` identifies the campaign, also after it is resumed. Running
 * trials are cut short by `cutoff`, and what they have yet to confirm goes to `sight`. `campaign` is its directory,
 * if it has one yet. Rejects with UsageError.
 */
export async function openExecutor(
  session: Session,
  needs: Needs,
  lineage: string,
  cutoff = new Cutoff(),
  sight: (sighted: Sighted) => void = () => {},
  begun?: BegunRuns,
  campaign?: string,
): Promise<Executor> {
  const { project, sources, store, queue } = session;
  const warn = (message: string): void => session.notify({ kind: "warning", message });
  if (queue !== undefined) {
    const options = { project, store, lineage, timeoutMs: 1_000 * (queue.timeout ?? QUEUE_TIMEOUT), warn };
    const coordinator = new Coordinator(await connect(queue.address), options);
    cutoff.onCut((cause) => coordinator.cut(cause));
    return {
      get machines() {
        return coordinator.machines;
      },
      run: (kind, task) =>
        awaitTrial(
          () => coordinator.run(kind, task),
          cutoff,
          // A worker gives up its own trials, and then replies.
          () =>
            coordinator.hasWorkers ? PATIENCE_MS[cutoff.cause === "budget" ? "holding" : "checking"] : 0,
        ),
      saturate: (step) => coordinator.saturate(step),
      cpuSeconds: () => coordinator.cpuSeconds(),
      close: () => coordinator.close(),
    };
  }
  const lanes = new Lanes(
    jobsIn(session, needs),
    needs.overlaps === true && !isShared(session, needs),
    session.jobs ?? needs.fewestJobs,
  );
  const keptMarks: string[] = [];
  const runtime = needs.isTimed ? "child_process" : "worker_threads";
  let pool: Tinypool | undefined;
  const startPool = (): void => {
    pool ??= sources && workerPool(TRIAL_WORKER, lanes.count, runtime);
  };
  let isFirst = needs.mayEndAtOnce === true;
  if (!isFirst) startPool();
  const run = (assignment: Assignment, kind: TrialKind, { cutoff, report }: Line): Promise<Completion> => {
    // A trial in this thread cannot be given up, since no other simulation may begin beside it.
    if (pool === undefined || sources === undefined)
      return awaitTrial(() => runTrial(assignment, [kind], project, { cutoff, report }), cutoff);
    if (!needs.isTimed)
      return runInPool(pool, { ...assignment, sources, allowsLeftovers: true }, { cutoff, report });
    const processes = pool;
    // A port cannot be sent to another process. Such a trial only measures how soon a planted bug is found.
    return awaitTrial(
      () => processes.run({ ...assignment, sources }).catch(rethrow),
      cutoff,
      () => 0,
    );
  };
  return {
    machines: 1,
    async run(kind, task, key, unneeded) {
      if (!isFirst) startPool();
      const release = lanes.occupy();
      const own = new Cutoff();
      const listeners = [cutoff.onCut((cause) => own.cut(cause))];
      const suspects: string[] = [];
      const report: Line["report"] = (news) => {
        if (typeof news === "string") {
          if (news === "checking" && needs.overlaps) release();
          // An interrupted boot would go on in the background, beside the next trial of its thread.
          if (news === "recording") listeners.push(own.follow(unneeded));
        } else if ("begun" in news) begun?.add({ ...news.begun, key: key ?? news.begun.key });
        else if ("keptMark" in news) keptMarks.push(news.keptMark);
        else if ("warning" in news) warn(news.warning);
        else if ("lostWrite" in news) noteLostWrite(news.lostWrite);
        else {
          suspects.push(...news.signatures);
          sight(news);
        }
      };
      const holdsReports = pool !== undefined && areReportsHeld();
      const trial = run(
        { kind: kind.name, task, store, campaign, holdsReports, failedBefore: begun?.failed },
        kind,
        {
          cutoff: own,
          report,
        },
      );
      const { result, kept } = await trial.finally(() => {
        release();
        for (const stopListening of listeners) stopListening();
      });
      for (const { path, repeat } of holdsReports ? kept : []) {
        const directory = RunDirectory.find(path);
        if (directory !== undefined) await storeReport(directory, project, { command: repeat });
      }
      if (kept.length > 0) sight({ signatures: suspects, isSettled: true });
      return JSON.parse(result);
    },
    async saturate(step) {
      if (needs.mayEndAtOnce && !(await step())) return;
      isFirst = false;
      await lanes.saturate(step);
    },
    cpuSeconds: cpuClock(),
    async close() {
      if (pool !== undefined) await closePool(pool);
      await awaitReapers(keptMarks);
    },
  };
}
