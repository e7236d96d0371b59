/** The executor that hands trials to workers on other machines. `protocol.ts` says how. */

import { createHash, randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import type { Queue } from "bullmq";
import type { Redis } from "ioredis";
import { cpuClock } from "../../../../cluster/cpu-time.ts";
import { tolerateFullDisk } from "../../../../cluster/full-disk.ts";
import { within } from "../../../../cluster/within.ts";
import type { CutCause } from "../../../../core/runtime/cutoff.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { Project } from "../../../project/config.ts";
import { fingerprintOf } from "../../../store/fingerprint.ts";
import { type Executor, ExecutorError, type TrialKind } from "../executor.ts";
import { type Move, parseMoved } from "../moved-run.ts";
import type { Connection } from "./connection.ts";
import { Lanes } from "./lanes.ts";
import {
  type Announcement,
  CAMPAIGNS,
  decode,
  keyOf,
  listCampaigns,
  POLL_MS,
  prefixOf,
  type QueueName,
  Reply,
  removeCampaign,
} from "./protocol.ts";
import { Roster } from "./roster.ts";
import { archiveKey, receiveRun } from "./run-archive.ts";

export interface CoordinatorOptions {
  readonly project: Project;
  readonly store: string;
  /** Identifies the campaign. A coordinator that resumes this one's work has the same value. */
  readonly lineage: string;
  /** How many milliseconds the coordinator waits for Redis, or for a suitable worker, before it gives up. */
  readonly timeoutMs: number;
  warn(message: string): void;
}

interface OpenTrial {
  readonly kind: string;
  readonly queue: QueueName;
  readonly task: unknown;
  resolve(result: never): void;
  reject(error: unknown): void;
  /** How many consecutive checks did not find the trial in Redis. */
  missed: number;
}

const LEASE_MS = 30_000;
/** A problem that lasts less than this is not reported. */
const QUIET_MS = 3_000;
const CLOSE_MS = 3_000;
/** Polls between two checks that Redis still has every open trial. */
const POLLS_PER_CHECK = 4;

export class Coordinator implements Executor {
  readonly #connection: Connection;
  readonly #options: CoordinatorOptions;
  readonly #lineage: string;
  readonly #id: string;
  readonly #announcement: string;
  readonly #queues = new Map<QueueName, Queue>();
  /** A second connection, which blocks while it waits for replies. */
  readonly #listener: Redis;
  readonly #open = new Map<string, OpenTrial>();
  readonly #roster = new Roster();
  readonly #warned = new Set<string>();
  readonly #ownCpu = cpuClock();
  readonly #watchdog = setInterval(() => this.#watch(), POLL_MS);
  /** Deletes the lease when the command is interrupted, so that the workers stop at once and clean up. */
  readonly #dropLease = (): void => void this.#connection.redis.del(keyOf(this.#id, "lease")).catch(() => {});
  #lanes: Lanes | undefined;
  #cut: CutCause | undefined;
  #trials = 0;
  #workersCpu = 0;
  /** Counted in watchdog ticks, not in time, so that this thread's own long computations do not count as an outage. */
  readonly #without = { redis: 0, workers: 0 };
  /** Why Redis refused the last trial. It may refuse trials while it serves all other commands. */
  #refused: string | undefined;
  #lastError: string | undefined;
  #failure: ExecutorError | undefined;
  #closing: Promise<void> | undefined;

  constructor(connection: Connection, options: CoordinatorOptions) {
    this.#connection = connection;
    this.#options = options;
    this.#lineage = createHash("sha256").update(options.lineage).digest("hex").slice(0, 12);
    this.#id = `${this.#lineage}-${randomBytes(4).toString("hex")}`;
    const announcement: Announcement = {
      coordinator: `${hostname()}:${process.pid}`,
      fingerprint: fingerprintOf(options.project),
    };
    this.#announcement = JSON.stringify(announcement);
    this.#listener = connection.redis.duplicate().on("error", () => {});
    process.once("exit", this.#dropLease);
    let polls = 0;
    void this.#repeat(async () => {
      await this.#poll(polls++);
      await sleep(POLL_MS, undefined, { ref: false });
    });
    void this.#repeat(() => this.#listen());
  }

  get machines(): number {
    return Math.max(1, this.#roster.fitting.length);
  }

  /** Whether a reply can be expected. */
  get hasWorkers(): boolean {
    return this.#roster.fitting.length > 0 && this.#without.redis < QUIET_MS;
  }

  /** Asks the workers to cut the open trials short, and to reply with what those have found. */
  cut(cause: CutCause): void {
    this.#cut = cause;
  }

  run<Task, Result>(kind: TrialKind<Task, Result>, task: Task): Promise<Result> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      const id = `t${this.#trials++}`;
      const queue = kind.isSerial?.(task) ? "serial" : "parallel";
      this.#open.set(id, { kind: kind.name, queue, task, resolve, reject, missed: 0 });
      this.#add(id);
    });
  }

  saturate(step: () => Promise<boolean>): Promise<void> {
    this.#lanes = new Lanes(step);
    this.#lanes.resize(this.#roster.window);
    return this.#lanes.done;
  }

  cpuSeconds(): number {
    return this.#ownCpu() + this.#workersCpu;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** If this fails, the next checks find the trial missing. */
  #add(id: string): void {
    const trial = this.#open.get(id);
    if (trial === undefined || this.#closing !== undefined) return;
    trial.missed = 0;
    this.#queue(trial.queue)
      .add(trial.kind, trial.task, { jobId: id, removeOnComplete: true, removeOnFail: true })
      .then(
        () => {
          this.#refused = undefined;
        },
        (error: Error) => {
          this.#refused = error.message;
        },
      );
  }

  #queue(name: QueueName): Queue {
    const { bullmq, redis } = this.#connection;
    const options = { connection: redis, prefix: prefixOf(this.#id), streams: { events: { maxLen: 10 } } };
    const queue = this.#queues.get(name) ?? new bullmq.Queue(name, options).on("error", () => {});
    this.#queues.set(name, queue);
    return queue;
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    while (this.#closing === undefined) {
      try {
        await step();
      } catch (error) {
        this.#lastError = (error as Error).message;
        await sleep(POLL_MS, undefined, { ref: false });
      }
    }
  }

  async #poll(count: number): Promise<void> {
    const { redis } = this.#connection;
    const [, , offers] = await Promise.all([
      redis.set(keyOf(this.#id, "lease"), "open", "PX", LEASE_MS),
      redis.hset(CAMPAIGNS, this.#id, this.#announcement),
      redis.hgetall(keyOf(this.#id, "workers")),
      this.#cut && redis.set(keyOf(this.#id, "cut"), this.#cut, "PX", LEASE_MS),
    ]);
    if (this.#refused === undefined) this.#without.redis = 0;
    this.#roster.update(offers, performance.now());
    for (const { name, refusal } of this.#roster.refusing)
      this.#warnOnce(`worker ${name} refuses these runs: ${refusal}`);
    this.#lanes?.resize(this.#roster.window);
    if (count === 0) await this.#removeDead();
    if (count % POLLS_PER_CHECK === 0) await this.#addLost();
  }

  /** Removes the keys that killed coordinators left behind, including this one's predecessors. */
  async #removeDead(): Promise<void> {
    const { redis } = this.#connection;
    for (const { id, lease } of await listCampaigns(redis))
      if (id !== this.#id && (lease === null || id.startsWith(this.#lineage)))
        await removeCampaign(redis, id);
  }

  async #addLost(): Promise<void> {
    const check = async ([id, trial]: [string, OpenTrial]): Promise<void> => {
      const isThere = await this.#connection.redis.exists(this.#queue(trial.queue).toKey(id));
      trial.missed = isThere ? 0 : trial.missed + 1;
      // After only one miss, the reply may still be on its way.
      if (trial.missed > 1) this.#add(id);
    };
    await Promise.all([...this.#open].map(check));
  }

  async #listen(): Promise<void> {
    const key = keyOf(this.#id, "replies");
    const [first, more] = await Promise.all([this.#listener.blpop(key, 5), this.#listener.lpop(key, 1_000)]);
    for (const text of [...(first?.slice(1) ?? []), ...(more ?? [])]) {
      const reply = decode(Reply, text);
      if (reply !== undefined && this.#closing === undefined) void this.#accept(reply);
    }
  }

  /** Only the first reply to a trial counts. Never rejects. */
  async #accept({ trial: id, worker, cpuSeconds, outcome }: Reply): Promise<void> {
    const { redis } = this.#connection;
    const trial = this.#open.get(id);
    this.#open.delete(id);
    this.#workersCpu += cpuSeconds;
    if ("error" in outcome) {
      if (outcome.refused) return trial?.reject(new UsageError(outcome.error));
      if (trial !== undefined) this.#warnOnce(`internal error in a run on worker ${worker}`);
      trial?.reject(Object.assign(new Error(outcome.error), { stack: outcome.stack }));
      return;
    }
    try {
      if (trial === undefined) return;
      const moves: Move[] = [];
      for (const archive of outcome.parcels) {
        const move = await receiveRun(redis, this.#id, archive, this.#options).catch(
          // The trial's result counts, even if there is no room for its run.
          (error: unknown) => tolerateFullDisk(error) ?? { from: archive, to: archive },
        );
        if (move === undefined) return void this.#open.set(id, trial);
        moves.push(move);
      }
      trial.resolve(parseMoved<never>(outcome.result, moves));
    } catch (error) {
      trial?.reject(error);
    } finally {
      for (const archive of outcome.parcels) redis.unlink(archiveKey(this.#id, archive)).catch(() => {});
    }
  }

  #watch(): void {
    const { shown, trouble } = this.#connection;
    const without = this.#without;
    without.redis += POLL_MS;
    without.workers = this.#roster.fitting.length > 0 ? 0 : without.workers + POLL_MS;
    if (without.redis >= QUIET_MS) {
      const reason = trouble() ?? this.#refused ?? this.#lastError ?? "no response";
      this.#complain(without.redis, `the queue at ${shown} does not work (${reason})`);
    } else if (without.workers >= QUIET_MS) {
      const [first] = this.#roster.refusing;
      this.#complain(
        without.workers,
        first === undefined
          ? `no worker is at ${shown}: start one with npx faultline worker --queue ${shown}`
          : `no worker at ${shown} takes these runs: ${first.refusal}`,
      );
    }
  }

  #complain(ms: number, problem: string): void {
    const { timeoutMs, warn } = this.#options;
    if (ms === QUIET_MS && ms < timeoutMs)
      warn(`${problem}; waiting for up to ${timeoutMs / 1_000} s (--queue-timeout)`);
    if (ms < timeoutMs) return;
    clearInterval(this.#watchdog);
    this.#failure = new ExecutorError(`gave up after ${timeoutMs / 1_000} s: ${problem}`);
    this.#lanes?.fail(this.#failure);
    for (const { reject } of this.#open.values()) reject(this.#failure);
    this.#open.clear();
  }

  #warnOnce(message: string): void {
    if (!this.#warned.has(message)) this.#options.warn(message);
    this.#warned.add(message);
  }

  async #close(): Promise<void> {
    const { redis } = this.#connection;
    clearInterval(this.#watchdog);
    process.off("exit", this.#dropLease);
    this.#listener.disconnect();
    const withdraw = async (): Promise<void> => {
      await redis.set(keyOf(this.#id, "lease"), "closing", "PX", LEASE_MS);
      // Waits for the workers to leave, since they could write again. A worker that is late removes its keys itself.
      for (const end = performance.now() + CLOSE_MS; performance.now() < end; await sleep(50)) {
        this.#roster.update(await redis.hgetall(keyOf(this.#id, "workers")), performance.now());
        if (this.#roster.fitting.length + this.#roster.refusing.length === 0) break;
      }
      await removeCampaign(redis, this.#id);
      await this.#removeDead();
    };
    // Keys that cannot be removed now lose their lease, and the next coordinator or worker removes them.
    await within(
      this.#without.redis < QUIET_MS ? 3 * CLOSE_MS : 0,
      withdraw().catch(() => {}),
    );
    redis.disconnect();
  }
}
