/** Where a campaign's trials run: in the calling thread, on worker threads, or on the workers of a queue. */

import { availableParallelism } from "node:os";
import { MessageChannel } from "node:worker_threads";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { areReportsHeld } from "../../run/held-reports.ts";
import { placeIn } from "../../run/resolve.ts";
import { storeReport } from "../../run/run-report.ts";
import type { Session } from "../../run/session.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Sighted } from "../sighted.ts";
import { beforeDeadline } from "./deadline.ts";
import type { Executor, TrialKind } from "./executor.ts";
import { Lanes } from "./lanes.ts";
import { closePool, workerPool } from "./pool.ts";
import { connect } from "./queue/connection.ts";
import { Coordinator } from "./queue/coordinator.ts";
import { type Assignment, type Completion, type Line, rethrow, runTrial } from "./threads.ts";

export const TRIAL_WORKER = "src/campaign/trial-worker";
/** The default of `--queue-timeout`, in seconds. */
export const QUEUE_TIMEOUT = 60;
/** How long a trial is awaited after the deadline. What a worker of a queue is doing is unknown. */
const PATIENCE_MS = { usual: 500, holding: 3_600_000, queued: 10_000 };

/** What a campaign requires of its executor. */
export interface Needs {
  /** The plans as the user wrote them. The gate must know them to resume the campaign. */
  readonly plans: readonly PlanInput[];
  /** How many trials run at once. It overrides the session's `jobs`. */
  readonly jobs?: number | undefined;
  /** Whether the next trial may boot its real cluster while the previous one is being checked. */
  readonly overlaps?: boolean;
  /** Whether each trial needs a process to itself, to measure its CPU time. */
  readonly isTimed?: boolean;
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
 * trials end at the `deadline`, and what they have yet to confirm goes to `sight`. Rejects with UsageError.
 */
export async function openExecutor(
  session: Session,
  needs: Needs,
  lineage: string,
  deadline?: AbortSignal,
  sight: (sighted: Sighted) => void = () => {},
): Promise<Executor> {
  const { project, sources, store, queue } = session;
  const limited = async <Result>(trial: () => Promise<Result>, patienceMs: () => number): Promise<Result> => {
    deadline?.throwIfAborted();
    return deadline === undefined ? trial() : beforeDeadline(trial(), deadline, patienceMs);
  };
  if (queue !== undefined) {
    const warn = (message: string): void => session.notify({ kind: "warning", message });
    const options = { project, store, lineage, timeoutMs: 1_000 * (queue.timeout ?? QUEUE_TIMEOUT), warn };
    const coordinator = new Coordinator(await connect(queue.address), options);
    return {
      get machines() {
        return coordinator.machines;
      },
      run: (kind, task) =>
        limited(
          () => coordinator.run(kind, task),
          () => PATIENCE_MS.queued,
        ),
      saturate: (step) => coordinator.saturate(step),
      cpuSeconds: () => coordinator.cpuSeconds(),
      close: () => coordinator.close(),
    };
  }
  const lanes = new Lanes(jobsIn(session, needs), needs.overlaps === true && !isShared(session, needs));
  const runtime = needs.isTimed ? "child_process" : "worker_threads";
  const pool = sources && workerPool(TRIAL_WORKER, lanes.count, runtime);
  const run = (assignment: Assignment, kind: TrialKind, report: Line["report"]): Promise<Completion> => {
    if (pool === undefined) return runTrial(assignment, [kind], project, { signal: deadline, report });
    // A port cannot be sent to another process.
    if (needs.isTimed && deadline === undefined) return pool.run({ ...assignment, sources });
    const mayAbort = needs.overlaps === true || deadline !== undefined;
    const { port1, port2: port } = new MessageChannel();
    port1.on("message", report).unref();
    const abort = (): void => port1.postMessage("abort");
    deadline?.addEventListener("abort", abort);
    return pool.run({ ...assignment, sources, port, mayAbort }, { transferList: [port] }).finally(() => {
      deadline?.removeEventListener("abort", abort);
      port1.close();
    });
  };
  return {
    machines: 1,
    async run(kind, task) {
      const release = lanes.occupy();
      // A trial in this thread cannot be ended from outside, and no other simulation may begin beside it.
      let isHolding = pool === undefined;
      const suspects: string[] = [];
      const report: Line["report"] = (state) => {
        if (typeof state === "object") suspects.push(...state.signatures);
        if (state === "holding") isHolding = true;
        else if (state !== "checking") sight(state);
        else if (needs.overlaps) release();
      };
      const holdsReports = pool !== undefined && areReportsHeld();
      const trial = limited(
        () => run({ kind: kind.name, task, store, holdsReports }, kind, report).catch(rethrow),
        () => PATIENCE_MS[isHolding ? "holding" : "usual"],
      );
      const { result, kept } = await trial.finally(release);
      for (const { path, repeat } of holdsReports ? kept : []) {
        const directory = RunDirectory.find(path);
        if (directory !== undefined) await storeReport(directory, project, { command: repeat });
      }
      if (kept.length > 0) sight({ signatures: suspects, isSettled: true });
      return JSON.parse(result);
    },
    saturate: (step) => lanes.saturate(step),
    cpuSeconds: cpuClock(),
    close: async () => pool && closePool(pool),
  };
}
