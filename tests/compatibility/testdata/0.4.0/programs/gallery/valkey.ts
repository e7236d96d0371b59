/** Valkey Cluster: three primaries with a replica each, as a set. Its leader is the primary that has the set. */
import { defineSystem, redisClients } from "faultline";

export default defineSystem({
  name: "valkey",
  install: "micromamba create -p DIR -c conda-forge valkey-server, and put DIR/bin on the PATH",
  defaults: { place: "simulated", nodes: 6, workload: "set", duration: 10, timeout: 1 },
  swarm: { faults: ["partition", "kill", "pause", "power"] },
  // Only the final reads count.
  workloadDefaults: () => ({ reads: 0 }),
  ports: [6379, 16379],
  failoverMs: () => 3000,
  logs: { events: { "become-leader": /Failover election won/ } },
  program({ id, listen, nodes }) {
    const members = nodes.map(({ address }) => `${address}:6379`);
    const create = `valkey-cli --cluster create ${members.join(" ")} --cluster-replicas 1 --cluster-yes`;
    return {
      files: {
        "valkey.conf": `bind ${listen}\nprotected-mode no\ncluster-enabled yes\ncluster-node-timeout 1000
          appendonly yes\nappendfsync always\nrepl-diskless-sync-delay 0`,
      },
      command: ["valkey-server", "valkey.conf"],
      setup: id === 1 ? [create.split(" ")] : [],
    };
  },
  ...redisClients(),
  async ready({ connection }) {
    const info = String(await connection.send("CLUSTER", "INFO"));
    if (!info.includes("cluster_state:ok")) throw new Error("the cluster is down");
  },
  // Any other node replies with a redirection, which rejects.
  leads: ({ connection }) => connection.send("SCARD", "set").then(() => true),
});
