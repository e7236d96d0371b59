/** The connection to a Redis or Valkey server. No message and no error has its password. */
import type { Redis } from "ioredis";
import { within } from "../../../../cluster/within.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { installedVersion, requireVersion } from "../../../../systems/driver.ts";
import type { QueueAddress } from "../../../settings/queue-address.ts";
import { ExecutorError } from "../executor.ts";
import { keyOf } from "./protocol.ts";

export interface Connection {
  readonly shown: string;
  readonly redis: Redis;
  readonly bullmq: typeof import("bullmq");
  /** The last connection error, unless the server has been reached since. */
  trouble(): string | undefined;
}

const CONNECT_MS = 10_000;
/** After this much silence the client reconnects. It is longer than any blocking command waits. */
const SILENCE_MS = 30_000;

/** Once connected, it reconnects forever, and commands wait for that. Throws UsageError. */
export async function connect({ shown, tls, ...server }: QueueAddress): Promise<Connection> {
  const [bullmq, { Redis }] = await libraries();
  const redis = new Redis({
    ...server,
    ...(tls && {
      tls: /[a-z]$/i.test(server.host) && !server.host.includes(":") ? { servername: server.host } : {},
    }),
    maxRetriesPerRequest: null,
    retryStrategy: (attempt) => Math.min(100 * attempt, 1_000),
    socketTimeout: SILENCE_MS,
    disconnectTimeout: 100,
  });
  let trouble: string | undefined;
  redis.on("error", (error: NodeJS.ErrnoException) => {
    const text = error.message || String(error.code);
    trouble = server.password === "" ? text : text.replaceAll(server.password, "***");
  });
  redis.on("ready", () => {
    trouble = undefined;
  });
  const first = new Promise<boolean>((resolve) => {
    for (const event of ["error", "close"]) redis.once(event, () => resolve(false));
    redis.ping().then(
      () => resolve(true),
      (error) => redis.emit("error", error),
    );
  });
  // A command would wait forever for a server that is gone.
  const isReached = await within(CONNECT_MS, first);
  const refusal = isReached ? await within(CONNECT_MS, refusalOf(redis)) : undefined;
  if (isReached && refusal === undefined) return { shown, redis, bullmq, trouble: () => trouble };
  redis.disconnect();
  if (refusal !== undefined)
    throw new ExecutorError(
      `the server at ${shown} cannot hold a queue (${refusal}); use a single, writable Redis 6.2 or newer that allows scripts`,
    );
  const reason = trouble ?? "no response";
  throw new ExecutorError(`the queue at ${shown} cannot be reached (${reason}); ${remedy(reason, tls)}`);
}

/** Tries the commands that a queue needs, without writing. Later their failure would only look like an idle queue. */
async function refusalOf(redis: Redis): Promise<string | undefined> {
  try {
    if (/^cluster_enabled:1/m.test(await redis.info())) return "it is part of a Redis Cluster";
    await Promise.all([redis.lpop(keyOf("probe", "replies"), 1), redis.eval("return 1", 0)]);
    return undefined;
  } catch (error) {
    return (error as Error).message.trim();
  }
}

function remedy(reason: string, tls: boolean): string {
  if (/NOAUTH|WRONGPASS|password/i.test(reason))
    return "give its password in the URL or in FAULTLINE_QUEUE_PASSWORD";
  if (/cert/i.test(reason)) return "check the host name, and name a private CA in NODE_EXTRA_CA_CERTS";
  if (/ECONNREFUSED|ENOTFOUND|EAI_AGAIN|DB index/.test(reason))
    return "start Redis there, or correct --queue";
  return `check --queue, and that the server ${tls ? "speaks TLS" : "does not need rediss://"}`;
}

async function libraries(): Promise<[typeof import("bullmq"), { readonly Redis: typeof Redis }]> {
  const wanted = "bullmq@6 ioredis@6";
  requireVersion("bullmq", installedVersion("bullmq"), "6", wanted);
  requireVersion("ioredis", installedVersion("ioredis"), "6", wanted);
  try {
    return await Promise.all([import("bullmq"), import("ioredis")]);
  } catch (error) {
    if (!/MODULE_NOT_FOUND/.test(String((error as NodeJS.ErrnoException).code))) throw error;
    throw new UsageError(`--queue needs two optional packages; run npm install ${wanted}`);
  }
}
