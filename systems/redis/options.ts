/** How Redis is set up, and how its clients use it. */
import { z } from "zod";
import { markOption, type OptionContext, type Weakening } from "../../core/plan/option-marks.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";

export type Topology = "single" | "sentinel" | "independent";
type Connected = { readonly topology?: Topology | undefined };

const LOST_IN_CRASH: { readonly [persistence: string]: string } = {
  "aof-everysec": "a power failure may lose the writes of the last second or two",
  rdb: "a crash loses the writes since the last snapshot",
  stock: "a crash may lose the writes of up to an hour",
  none: "a restart loses all data",
};

function lossOfWrites(risk: string | false | undefined): Weakening | undefined {
  return risk ? { guarantee: "durability", risk } : undefined;
}

/** Marks a number of replicas that protects nothing if it is 0. */
function replicasAgainst(risk: string, schema: z.ZodDefault<z.ZodNumber>): z.ZodDefault<z.ZodNumber> {
  const givesUp = (count: number, options: Connected, plan: OptionContext): Weakening | undefined =>
    lossOfWrites(count === 0 && topologyOf(plan, options) === "sentinel" && risk);
  return markOption({ givesUp }, schema);
}

export const RedisOptions = z.object({
  topology: markOption(
    {
      givesUp: (topology, _, plan) =>
        lossOfWrites(
          topologyOf(plan, { topology }) === "sentinel" && "a failover may lose acknowledged writes",
        ),
    },
    z
      .enum(["single", "sentinel", "independent"])
      .optional()
      .describe("how nodes are connected (by default `single` for one node, and `sentinel` for more)"),
  ),
  persistence: markOption(
    { givesUp: (persistence) => lossOfWrites(LOST_IN_CRASH[persistence]) },
    z
      .enum(["aof-always", "aof-everysec", "rdb", "none", "stock"])
      .default("aof-always")
      .describe(
        "how data is stored; `rdb` takes a snapshot every second, and `stock` keeps Redis's default of a snapshot after 1 to 60 minutes",
      ),
  ),
  downAfterMs: z
    .number()
    .int()
    .min(100)
    .max(600_000)
    .default(1_000)
    .describe("Sentinel's `down-after-milliseconds`; its `failover-timeout` is twice that"),
  minReplicas: replicasAgainst(
    "a primary that is cut off goes on accepting writes, which a failover loses",
    z.number().int().min(0).default(0).describe("`min-replicas-to-write`"),
  ),
  wait: replicasAgainst(
    "a failover loses the writes that no replica has received",
    z
      .number()
      .int()
      .min(0)
      .default(0)
      .describe("replicas that must confirm each write by `WAIT`; with fewer, its outcome is unknown"),
  ),
  lockMs: z.number().int().min(10).max(60_000).default(1_000).describe("the lock's TTL"),
  pauses: z
    .number()
    .min(0)
    .max(1)
    .default(0)
    .describe("share of the counter's adds that pause for twice `lockMs` before they write"),
  fencing: markOption(
    {
      givesUp: (isOn) =>
        !isOn && { guarantee: "mutual exclusion", risk: "a client whose lock has expired may still write" },
    },
    z
      .boolean()
      .default(true)
      .describe("the counter rejects an old fencing token, which the holder gets by `INCR`"),
  ),
  binary: z
    .string()
    .min(1)
    .default("redis-server")
    .describe("the server on processes; `valkey-server` for Valkey"),
  image: z
    .string()
    .min(1)
    .default("redis:7.4")
    .describe("in Docker: any image with `redis-server` on its PATH"),
});
export type RedisOptions = z.infer<typeof RedisOptions>;

/** The options that concern the servers, and not the built-in clients. */
export const ServerOptions = RedisOptions.omit({ wait: true, lockMs: true, pauses: true, fencing: true });
export type ServerOptions = z.infer<typeof ServerOptions>;

export function remarks({ persistence }: ServerOptions): string[] {
  if (persistence !== "aof-always" && persistence !== "rdb") return [];
  return [
    `persistence ${persistence} keeps writes that a stock Redis loses in a crash; the value "stock" does not`,
  ];
}

export function topologyOf({ nodes }: Pick<Plan, "nodes">, { topology }: Connected): Topology {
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
