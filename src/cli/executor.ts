/** Where a command's trials run: on threads, or with --queue on the workers of a queue. */
import { randomUUID } from "node:crypto";
import { env } from "node:process";
import { UsageError } from "../../core/usage-error.ts";
import type { Executor } from "../campaign/executor/executor.ts";
import { workerPool } from "../campaign/executor/pool.ts";
import { connect, parseAddress, type QueueAddress } from "../campaign/executor/queue/connection.ts";
import { Coordinator } from "../campaign/executor/queue/coordinator.ts";
import { threadExecutor } from "../campaign/executor/threads.ts";
import { seconds } from "../settings/spellings.ts";
import { warnIfGiven } from "./idle-flags.ts";
import { project } from "./project.ts";
import { warn } from "./terminal.ts";

export interface QueueFlags {
  readonly queue?: string | undefined;
  readonly queueTimeout?: string | undefined;
}

export interface ExecutorOptions extends QueueFlags {
  readonly jobs: number;
  /** Where the runs that trials keep end up. */
  readonly store: string;
  /** The same when the command is resumed, and for no other command. */
  readonly lineage?: string | undefined;
}

export const QUEUE_TIMEOUT = "1m";

const password = env.FAULTLINE_QUEUE_PASSWORD;
// Systems under test inherit the environment, and their logs are kept.
delete env.FAULTLINE_QUEUE_PASSWORD;

/** Throws UsageError. */
export function queueAddress(url: string): QueueAddress {
  return parseAddress(url, password);
}

/** For a command to call before it writes anything. Throws UsageError if the queue cannot be used. */
export async function requireQueue(flags: QueueFlags & { readonly jobs?: string }): Promise<void> {
  if (flags.queue === undefined)
    return warnIfGiven({ "--queue-timeout": flags.queueTimeout }, "there is no --queue");
  timeoutMs(flags);
  (await connect(queueAddress(flags.queue))).redis.disconnect();
  warnIfGiven({ "--jobs": flags.jobs }, "with --queue, each worker has its own");
}

/** The caller closes it. Throws UsageError. */
export async function openExecutor(options: ExecutorOptions): Promise<Executor> {
  const { jobs, store, queue, lineage = randomUUID() } = options;
  if (queue === undefined) return threadExecutor(workerPool("trial-worker", jobs), store);
  const settings = { project: project(), store, lineage, timeoutMs: timeoutMs(options), warn };
  return new Coordinator(await connect(queueAddress(queue)), settings);
}

function timeoutMs({ queueTimeout = QUEUE_TIMEOUT }: QueueFlags): number {
  const timeout = seconds("--queue-timeout", queueTimeout) ?? 0;
  if (timeout < 3) throw new UsageError(`--queue-timeout: ${queueTimeout} is too short; at least 3s`);
  return timeout * 1_000;
}
