/** Where a campaign's trials run: in the calling thread, on worker threads, or on the workers of a queue. */

import { availableParallelism } from "node:os";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { defaultPlace } from "../../run/resolve.ts";
import type { Session } from "../session.ts";
import type { Executor } from "./executor.ts";
import { closePool, workerPool } from "./pool.ts";
import { connect } from "./queue/connection.ts";
import { Coordinator } from "./queue/coordinator.ts";
import { type Assignment, type Completion, carryOut, inLanes } from "./threads.ts";

export const TRIAL_WORKER = "src/campaign/trial-worker";
/** Seconds. */
export const QUEUE_TIMEOUT = 60;

/** What a campaign asks of its executor. */
export interface Needs {
  /** As they are written: the gate must know them to resume the campaign. */
  readonly plans: readonly PlanInput[];
  /** Trials at a time, in place of the session's. */
  readonly jobs?: number | undefined;
  /** Whether each trial needs a process to itself, to measure its CPU time. */
  readonly isTimed?: boolean;
}

/** Trials at a time on this machine. Simulations cannot share a thread, nor runs a cluster that is already there. */
export function jobsIn({ project, sources, jobs = availableParallelism() }: Session, needs: Needs): number {
  const isShared = (plan: PlanInput): boolean => {
    const system = project.systems.find(({ name }) => name === (plan.system ?? name));
    const place = plan.place ?? system?.defaults?.place ?? (system && defaultPlace(system, project));
    return project.backends.some((backend) => backend.name === place && backend.isShared);
  };
  return needs.plans.some(isShared) ? 1 : (needs.jobs ?? (sources === undefined ? 1 : jobs));
}

/** For a campaign to call before it writes anything. Rejects with UsageError if the queue cannot be reached. */
export async function requireQueue({ queue }: Session): Promise<void> {
  if (queue !== undefined) (await connect(queue.address)).redis.disconnect();
}

/** The caller closes it. `lineage` is the same when the campaign is resumed, and for no other. Rejects with UsageError. */
export async function openExecutor(session: Session, needs: Needs, lineage: string): Promise<Executor> {
  const { project, sources, store, queue } = session;
  if (queue !== undefined) {
    const warn = (message: string): void => session.notify({ kind: "warning", message });
    const options = { project, store, lineage, timeoutMs: 1_000 * (queue.timeout ?? QUEUE_TIMEOUT), warn };
    return new Coordinator(await connect(queue.address), options);
  }
  const jobs = jobsIn(session, needs);
  const pool = sources && workerPool(TRIAL_WORKER, jobs, needs.isTimed ? "child_process" : "worker_threads");
  return {
    machines: 1,
    async run(kind, task) {
      const assignment: Assignment = { kind: kind.name, task, store };
      const { result }: Completion = await (pool?.run({ ...assignment, sources }) ??
        carryOut(assignment, [kind], project));
      return JSON.parse(result);
    },
    saturate: (step) => inLanes(jobs, step),
    cpuSeconds: cpuClock(),
    close: async () => pool && closePool(pool),
  };
}
