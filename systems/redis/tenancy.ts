/** Redis servers that somebody else runs: all keys of a run begin with its namespace. */
import type { Tenancy } from "../../cluster/attached/definition.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { keyOf, RedisConnection } from "./connection.ts";
import type { RedisOptions } from "./options.ts";
import { Primary, roleOf } from "./primary.ts";

export const redisTenancy: Tenancy<RedisOptions> = {
  name: "redis",
  schemes: ["redis", "rediss"],
  port: 6379,
  holds: "keys",
  clientOptions: ["lockMs", "wait", "pauses", "fencing"],
  async ready(context) {
    const { role, link } = await roleOf(context.endpoint as Endpoint, context.timeoutMs);
    if (role !== "master" && link !== "connected")
      throw new Error(`its replication link is in state ${link}`);
    const primary = new Primary(context);
    await primary.write("SET", primary.key("probe"), 1).finally(() => primary.close());
  },
  leads: async ({ endpoint, timeoutMs }) => (await roleOf(endpoint as Endpoint, timeoutMs)).role === "master",
  async remove(endpoints, timeoutMs) {
    await Promise.all(endpoints.map((endpoint) => removeAt(endpoint, timeoutMs)));
  },
};

async function removeAt(endpoint: Endpoint, timeoutMs: number): Promise<void> {
  const { role } = await roleOf(endpoint, timeoutMs);
  if (role === "sentinel") throw new Error("an endpoint is a Sentinel; give the servers that it monitors");
  if (role !== "master") return;
  const server = new RedisConnection(endpoint, timeoutMs);
  try {
    let cursor = "0";
    do {
      const page = await server.send("SCAN", cursor, "MATCH", keyOf("*", endpoint), "COUNT", 1_000);
      const [next, keys] = page as [string, string[]];
      if (keys.length > 0) await server.send("DEL", ...keys);
      cursor = next;
    } while (cursor !== "0");
  } finally {
    server.close();
  }
}
