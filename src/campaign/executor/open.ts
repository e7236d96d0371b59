/** Where a campaign's trials run: in the calling thread, on worker threads, or on the workers of a queue. */

import { availableParallelism } from "node:os";
import { MessageChannel } from "node:worker_threads";
import { cpuClock } from "../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { placeIn } from "../../run/resolve.ts";
import type { Session } from "../session.ts";
import type { Executor, TrialKind } from "./executor.ts";
import { Lanes } from "./lanes.ts";
import { closePool, workerPool } from "./pool.ts";
import { connect } from "./queue/connection.ts";
import { Coordinator } from "./queue/coordinator.ts";
import { type Assignment, type Completion, runTrial } from "./threads.ts";

export const TRIAL_WORKER = "src/campaign/trial-worker";
/** Seconds. */
export const QUEUE_TIMEOUT = 60;

/** What a campaign asks of its executor. */
export interface Needs {
  /** As they are written: the gate must know them to resume the campaign. */
  readonly plans: readonly PlanInput[];
  /** Trials at a time, in place of the session's. */
  readonly jobs?: number | undefined;
  /** Trials run real clusters, so the next one may boot while one is checked. */
  readonly overlaps?: boolean;
  /** Whether each trial needs a process to itself, to measure its CPU time. */
  readonly isTimed?: boolean;
}

/** Trials at a time on this machine. Simulations cannot share a thread, nor runs a cluster that is already there. */
export function jobsIn(session: Session, needs: Needs): number {
  const { sources, jobs = availableParallelism() } = session;
  return isShared(session, needs) ? 1 : (needs.jobs ?? (sources === undefined ? 1 : jobs));
}

function isShared({ project }: Session, { plans }: Needs): boolean {
  return plans.some((plan) =>
    project.backends.some((backend) => backend.isShared && backend.name === placeIn(plan, project)),
  );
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
  const lanes = new Lanes(jobsIn(session, needs), needs.overlaps === true && !isShared(session, needs));
  const runtime = needs.isTimed ? "child_process" : "worker_threads";
  const pool = sources && workerPool(TRIAL_WORKER, lanes.count, runtime);
  const run = (kind: TrialKind, task: unknown, checking: () => void): Promise<Completion> => {
    const assignment: Assignment = { kind: kind.name, task, store };
    if (pool === undefined) return runTrial(assignment, [kind], project, checking);
    if (!needs.overlaps) return pool.run({ ...assignment, sources });
    const { port1, port2: port } = new MessageChannel();
    port1.once("message", checking).unref();
    return pool.run({ ...assignment, sources, port }, { transferList: [port] }).finally(() => port1.close());
  };
  return {
    machines: 1,
    async run(kind, task) {
      const release = lanes.occupy();
      return JSON.parse((await run(kind, task, release).finally(release)).result);
    },
    saturate: (step) => lanes.saturate(step),
    cpuSeconds: cpuClock(),
    close: async () => pool && closePool(pool),
  };
}
