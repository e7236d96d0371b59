/** Redis with Sentinel: a primary and two replicas, each beside a sentinel, as a set. */
import { defineSystem, redisClients } from "faultline";

export default defineSystem({
  name: "sentinel",
  install: "apt-get install redis-server",
  defaults: { place: "simulated", nodes: 3, workload: "set", duration: 10, timeout: 1, rate: 10 },
  swarm: { faults: ["partition", "kill", "pause", "power"] },
  // Replicas may lag, and the sentinels take a while to demote an old primary.
  workloadDefaults: () => ({ reads: 0, consistency: "eventual", settleMs: 30_000 }),
  ports: [6379, 26379],
  durableBoot: true,
  failoverMs: () => 5000,
  logs: { events: { "become-leader": /MASTER MODE enabled/ } },
  program({ id, listen, nodes }) {
    const [common, primary] = [`bind ${listen}\nprotected-mode no`, `${nodes[0]?.address} 6379`];
    return {
      files: {
        "redis.conf": `${common}\nappendonly yes\nappendfsync always\n${id > 1 ? `replicaof ${primary}` : ""}`,
        "sentinel.conf": `${common}\nsentinel monitor main ${primary} 2
          sentinel down-after-milliseconds main 1000\nsentinel failover-timeout main 2000`,
      },
      commands: [
        ["redis-server", "./redis.conf"],
        ["redis-server", "./sentinel.conf", "--sentinel"],
      ],
    };
  },
  ...redisClients(),
  leads: async ({ connection }) => String(await connection.send("ROLE")).startsWith("master"),
});
