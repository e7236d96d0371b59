/** A worker's part in one campaign: it takes trials from the campaign's queues and replies. */
import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import type { Job, Worker } from "bullmq";
import { reasonOf } from "../../../run/best-effort.ts";
import { isRefusal } from "../executor.ts";
import type { Assignment, Completion } from "../threads.ts";
import type { Admission } from "./admission.ts";
import type { Connection } from "./connection.ts";
import { keyOf, prefixOf, QUEUES, type Reply, type RunArchive, sendReply } from "./protocol.ts";
import { sendRun } from "./run-archive.ts";
import type { Slots } from "./slots.ts";

/** What all shifts of a worker share. */
export interface ShiftOptions {
  readonly connection: Connection;
  readonly name: string;
  readonly jobs: number;
  readonly slots: Slots;
  readonly serialSlot: Slots;
  readonly admission: Admission;
  readonly store: string;
  /** How many milliseconds after a worker's death its trials are given to other workers. */
  readonly leaseMs: number;
  /** Rejects when `signal` aborts. */
  runTrial(assignment: Assignment, signal: AbortSignal): Promise<Completion>;
  /** The CPU time that was used since the last call. */
  cpuSeconds(): number;
}

/** After this many worker deaths a trial runs alone, so that the next death can be attributed to it. */
const SUSPECT_AFTER = 2;

export class Shift {
  /** Set when the shift has received a task that it does not accept. */
  refusal: string | undefined;
  replies = 0;
  readonly #campaign: string;
  readonly #place: ShiftOptions;
  readonly #workers: readonly Worker[];
  readonly #abandoned = new AbortController();
  #isClosing = false;

  constructor(campaign: string, place: ShiftOptions) {
    this.#campaign = campaign;
    this.#place = place;
    setMaxListeners(0, this.#abandoned.signal);
    const { bullmq, redis } = place.connection;
    this.#workers = QUEUES.map((queue) =>
      new bullmq.Worker(queue, (job, token) => this.#process(job, token), {
        connection: redis,
        prefix: prefixOf(campaign),
        concurrency: queue === "serial" ? 1 : place.jobs,
        lockDuration: place.leaseMs,
        lockRenewTime: place.leaseMs / 3,
        stalledInterval: Math.ceil(place.leaseMs / 4),
        maxStalledCount: Number.MAX_SAFE_INTEGER,
        runRetryDelay: 1_000,
        // The worker's poll reports a lost connection; a lost lock only makes a trial run twice.
      }).on("error", () => {}),
    );
  }

  /** Takes no more trials, and resolves when the running ones are finished or abandoned. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await Promise.allSettled(this.#workers.map((worker) => worker.close()));
  }

  /** Aborts the running trials, and puts them back into the queue. */
  abandon(): void {
    this.#abandoned.abort();
  }

  async #process(job: Job, token: string | undefined): Promise<void> {
    const { connection, name, jobs, slots, serialSlot } = this.#place;
    const task = this.#admit(job);
    const isSuspect = job.stalledCounter >= SUSPECT_AFTER;
    const attempt = () => slots.use(isSuspect ? jobs : 1, () => this.#attempt(job, task, isSuspect));
    const outcome = await (job.queueName === "serial" ? serialSlot.use(1, attempt) : attempt());
    if (outcome === undefined) {
      await job.moveToWait(token);
      throw new connection.bullmq.WaitingError();
    }
    const reply: Reply = {
      trial: String(job.id),
      worker: name,
      cpuSeconds: this.#place.cpuSeconds(),
      outcome,
    };
    await sendReply(connection.redis, this.#campaign, reply);
    this.replies++;
  }

  #admit(job: Job): unknown {
    try {
      return this.#place.admission.admit(job.name, job.data);
    } catch (error) {
      this.refusal ??= reasonOf(error);
      void this.close();
      return undefined;
    }
  }

  /** Undefined if the trial is left to another worker. */
  async #attempt(job: Job, task: unknown, isSuspect: boolean): Promise<Reply["outcome"] | undefined> {
    if (this.#isClosing) return undefined;
    const { redis } = this.#place.connection;
    const { signal } = this.#abandoned;
    const suspects = keyOf(this.#campaign, "suspects");
    if (isSuspect && (await redis.sadd(suspects, String(job.id))) === 0) {
      const error = `the trial ended ${job.stalledCounter} workers, the last while it ran alone; it may crash them or exhaust their memory`;
      return { error, stack: `Error: ${error}` };
    }
    const store = join(this.#place.store, `outgoing-${randomUUID()}`);
    try {
      const { result, kept } = await this.#place.runTrial({ kind: job.name, task, store }, signal);
      const parcels: RunArchive[] = [];
      for (const run of kept) parcels.push(await sendRun(redis, this.#campaign, run));
      rmSync(store, { recursive: true, force: true });
      return { result, parcels };
    } catch (error) {
      // The run with the internal error stays on this machine, at the path that the error names.
      if (!signal.aborted)
        return { error: reasonOf(error), stack: inspect(error), refused: isRefusal(error) };
      rmSync(store, { recursive: true, force: true, maxRetries: 3 });
      if (isSuspect) await redis.srem(suspects, String(job.id));
      return undefined;
    }
  }
}
