/** What the tester asks a node: whether it serves, and whether it is the primary. */
import type { ClientContext } from "../../core/system.ts";
import { RedisConnection } from "./connection.ts";
import { type RedisOptions, topologyOf } from "./options.ts";
import { primaryOf, roleOf } from "./primary.ts";
import { PORT, SENTINEL_PORT } from "./program.ts";

type Context = ClientContext<RedisOptions>;

/** With Sentinel: all of them name one primary, which takes a write, and a replica is in sync. */
export async function ready(context: Context): Promise<void> {
  const { address, nodes, addressOf, plan, options } = context;
  let primary = address;
  if (topologyOf(plan, options) === "sentinel") {
    const named = await Promise.all(
      nodes.map((node) => ask(context, addressOf(node), SENTINEL_PORT, primaryOf)),
    );
    if (new Set(named).size > 1) throw new Error(`Sentinels name different primaries: ${named.join(", ")}`);
    primary = named[0] as string;
    const { role, link } = await roleOf({ address, port: PORT }, context.timeoutMs);
    if (role !== "master" && link !== "connected")
      throw new Error(`its replication link is in state ${link}`);
  }
  await ask(context, primary, PORT, (server) => server.send("SET", "probe", 1));
}

export async function leads(context: Context): Promise<boolean> {
  const { role } = await roleOf({ address: context.address, port: PORT }, context.timeoutMs);
  // Of independent nodes, the first has the data.
  return (
    role === "master" &&
    (topologyOf(context.plan, context.options) === "sentinel" || context.node === context.nodes[0])
  );
}

function ask<T>(
  { timeoutMs }: Context,
  host: string,
  port: number,
  request: (connection: RedisConnection) => Promise<T>,
): Promise<T> {
  const connection = new RedisConnection({ address: host, port }, timeoutMs);
  return request(connection).finally(() => connection.close());
}
