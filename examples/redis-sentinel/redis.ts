/** Redis with Sentinel. Replication is asynchronous, so a failover loses acknowledged writes. */
import { type ClientContext, defineSystem } from "faultline";
import { Redis } from "ioredis";

/** A connection that sends each command once. */
async function connect(host: string, port: number, { timeoutMs }: ClientContext): Promise<Redis> {
  const redis = new Redis(port, host, { lazyConnect: true, retryStrategy: null, commandTimeout: timeoutMs });
  await redis.on("error", () => {}).connect();
  return redis;
}

/** Asks the node's own Sentinel where the primary is. */
async function primary(context: ClientContext): Promise<Redis> {
  const sentinel = await connect(context.address, 26380, context);
  const asked = sentinel.call("SENTINEL", "get-master-addr-by-name", "m");
  const [host] = (await asked.finally(() => sentinel.disconnect())) as [string];
  return connect(host, 6380, context);
}

export default defineSystem({
  name: "redis",
  defaults: { nodes: 3, faults: ["partition"], target: "halves", faultInterval: 8, duration: 30 },
  ports: [6380, 26380],
  program: ({ id, address, listen, nodes: [first, ...replicas] }) => ({
    files: {
      "redis.conf": `bind ${listen}\nport 6380\nprotected-mode no\nappendonly yes\nappendfsync always
        replica-announce-ip ${address}\nrepl-diskless-sync-delay 0
        ${id === 1 ? "" : `replicaof ${first.address} 6380`}`,
      "sentinel.conf": `bind ${listen}\nport 26380\nprotected-mode no\nsentinel announce-ip ${address}
        sentinel monitor m ${first.address} 6380 2\nsentinel down-after-milliseconds m 500
        sentinel failover-timeout m 1000\n${replicas.map((r) => `sentinel known-replica m ${r.address} 6380`).join("\n")}`,
    },
    commands: [["redis.conf"], ["sentinel.conf", "--sentinel"]].map((words) => ["redis-server", ...words]),
    ready: ["redis-cli", "-e", "-h", listen, "-p", 26380, "SENTINEL", "CKQUORUM", "m"],
  }),
  clients: {
    async set(context) {
      const redis = await primary(context);
      return {
        add: (element) => redis.sadd("set", element),
        // The primary of now: a deposed one still has what is about to be lost.
        async read() {
          const now = await primary(context);
          return (await now.smembers("set").finally(() => now.disconnect())).map(Number);
        },
        close: () => redis.disconnect(),
      };
    },
  },
});
