/** A worker's part in one campaign: it takes trials from the campaign's queues and replies. */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import type { Job, Worker } from "bullmq";
import { type CutCause, Cutoff } from "../../../../core/runtime/cutoff.ts";
import { reasonOf } from "../../../run/best-effort.ts";
import { isRefusal, OutOfTime } from "../executor.ts";
import { GivenUp } from "../patience.ts";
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
  /** Rejects with OutOfTime if `cutoff` ends the trial before it has found a violation. */
  runTrial(assignment: Assignment, cutoff: Cutoff): Promise<Completion>;
  log(message: string): void;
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
  readonly #cutoff = new Cutoff();
  #isAbandoned = false;
  #isClosing = false;

  constructor(campaign: string, place: ShiftOptions) {
    this.#campaign = campaign;
    this.#place = place;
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

  /** Cuts the trials short at the coordinator's request. Each of them still gets a reply. */
  cut(cause: CutCause): void {
    this.#cutoff.cut(cause);
  }

  /** Cuts the running trials short, and puts those without a violation back into the queue. */
  abandon(): void {
    this.#isAbandoned = true;
    this.cut("interruption");
  }

  async #process(job: Job, token: string | undefined): Promise<void> {
    const { connection, jobs, slots, serialSlot } = this.#place;
    const task = this.#admit(job);
    const isSuspect = job.stalledCounter >= SUSPECT_AFTER;
    // A trial that is cut while it waits does not run, so it need not wait for the trials of other campaigns.
    const cutoff = this.#cutoff;
    const attempt = () => slots.use(isSuspect ? jobs : 1, () => this.#attempt(job, task, isSuspect), cutoff);
    if (await (job.queueName === "serial" ? serialSlot.use(1, attempt, cutoff) : attempt())) return;
    await job.moveToWait(token);
    throw new connection.bullmq.WaitingError();
  }

  /** Resolves to whether the campaign was still open. */
  async #reply(job: Job, outcome: Reply["outcome"]): Promise<boolean> {
    const { connection, name: worker, cpuSeconds } = this.#place;
    const reply: Reply = { trial: String(job.id), worker, cpuSeconds: cpuSeconds(), outcome };
    const isSent = await sendReply(connection.redis, this.#campaign, reply);
    this.replies++;
    return isSent;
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

  /** Resolves to false if the trial is left to another worker. */
  async #attempt(job: Job, task: unknown, isSuspect: boolean): Promise<boolean> {
    if (this.#isClosing) return false;
    const { redis } = this.#place.connection;
    const suspects = keyOf(this.#campaign, "suspects");
    if (isSuspect && (await redis.sadd(suspects, String(job.id))) === 0) {
      const error = `the run ended ${job.stalledCounter} workers, the last while it ran alone; it may crash them or exhaust their memory`;
      await this.#reply(job, { error, stack: `Error: ${error}` });
      return true;
    }
    const store = join(this.#place.store, `outgoing-${randomUUID()}`);
    const remove = (): void => rmSync(store, { recursive: true, force: true, maxRetries: 3 });
    const parcels: RunArchive[] = [];
    let completion: Completion;
    try {
      completion = await this.#place.runTrial({ kind: job.name, task, store }, this.#cutoff);
      for (const run of completion.kept) parcels.push(await sendRun(redis, this.#campaign, run));
    } catch (error) {
      // A run that was not checked stays on this machine. An internal error names its path.
      if (error instanceof OutOfTime && !(error instanceof GivenUp)) remove();
      if (this.#isAbandoned) {
        if (isSuspect) await redis.srem(suspects, String(job.id));
        return false;
      }
      await this.#reply(job, { error: reasonOf(error), stack: inspect(error), refused: isRefusal(error) });
      return true;
    }
    const failed = completion.kept.find(({ isInvalid }) => isInvalid);
    if ((await this.#reply(job, { result: completion.result, parcels })) || failed === undefined) remove();
    else
      this.#place.log(`a run found a violation after its campaign had ended; the run is in ${failed.path}`);
    return true;
  }
}
