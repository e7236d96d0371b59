/** How Redis is set up, and how its clients use it. */
import { z } from "zod";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";

export const RedisOptions = z.object({
  /** By default `single` for one node and `sentinel` for more. */
  topology: z.enum(["single", "sentinel", "independent"]).optional(),
  persistence: z.enum(["aof-always", "aof-everysec", "rdb", "none"]).default("aof-always"),
  /** Sentinel's `down-after-milliseconds`. */
  downAfterMs: z.number().int().min(100).max(600_000).default(1_000),
  /** `min-replicas-to-write`. */
  minReplicas: z.number().int().min(0).default(0),
  /** Replicas that must confirm a write, by `WAIT`, before it counts as acknowledged. */
  wait: z.number().int().min(0).default(0),
  /** The lock's time to live. */
  lockMs: z.number().int().min(10).max(60_000).default(1_000),
  /** Share of the counter's adds in which the holder pauses for twice `lockMs` before it writes. */
  pauses: z.number().min(0).max(1).default(0),
  /** Whether the counter rejects a write with an old fencing token. */
  fencing: z.boolean().default(true),
  binary: z.string().min(1).default("redis-server"),
  image: z.string().min(1).default("redis:7.4"),
});
export type RedisOptions = z.infer<typeof RedisOptions>;

/** Those that concern the servers, and not the built-in clients. */
export const ServerOptions = RedisOptions.omit({ wait: true, lockMs: true, pauses: true, fencing: true });
export type ServerOptions = z.infer<typeof ServerOptions>;

export type Topology = NonNullable<RedisOptions["topology"]>;

export function topologyOf({ nodes }: Pick<Plan, "nodes">, { topology }: RedisOptions): Topology {
  return topology ?? (nodes === 1 ? "single" : "sentinel");
}

/** Throws UsageError for options that do not fit the plan. */
export function checkOptions(plan: Plan, options: RedisOptions): void {
  const topology = topologyOf(plan, options);
  if (topology === "single" && plan.nodes > 1)
    throw new UsageError(`redis.topology: single is one node, and the plan has ${plan.nodes}; add --nodes 1`);
  const isAttached = plan.place === "attached";
  if (topology !== "single" && plan.nodes < 3 && !(isAttached && topology === "sentinel"))
    throw new UsageError(
      `redis.topology: ${topology} needs at least 3 nodes, so that a majority can lose one; add --nodes 3`,
    );
  const replicas = topology === "sentinel" ? plan.nodes - 1 : 0;
  for (const name of ["minReplicas", "wait"] as const)
    if (options[name] > replicas && !isAttached)
      throw new UsageError(
        `redis.${name}: ${options[name]} is more than the ${replicas} replicas; lower it, or run Sentinel on more nodes`,
      );
  const needed = (4 * options.lockMs) / 1_000;
  if (options.pauses > 0 && plan.timeout < needed)
    throw new UsageError(
      `redis.pauses: a paused add would time out; lower redis.lockMs, or add --timeout ${needed}s`,
    );
}
