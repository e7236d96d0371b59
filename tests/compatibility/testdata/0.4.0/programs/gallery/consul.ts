/** Consul's key-value store, as registers. `reads` is a consistency mode, and `id` says where a node's id is kept. */
import { defineSystem, httpClient, z } from "faultline";

type Self = { Stats: { consul: { leader: string } } };

export default defineSystem({
  name: "consul",
  install: "micromamba create -p DIR -c conda-forge consul, and put DIR/bin on the PATH",
  options: z.object({
    reads: z.enum(["default", "consistent", "stale"]).default("consistent"),
    id: z.enum(["file", "config"]).default("config"),
  }),
  defaults: { place: "simulated", nodes: 3, duration: 8, faultInterval: 2, timeout: 1, rate: 20 },
  swarm: { faults: ["partition", "kill", "pause", "power"] },
  ports: [8500, 8300, 8301],
  quorum: "majority",
  failoverMs: () => 6000,
  logs: { events: { "become-leader": /entering leader state/ } },
  program: ({ id, name, listen, nodes, directory, options }) => ({
    files: {
      "consul.hcl": `server = true, node_name = "${name}", data_dir = "${directory}"
        node_id = "${options.id === "config" ? `00000000-0000-0000-0000-00000000000${id}` : ""}"
        bind_addr = "${listen}", client_addr = "${listen}", ports { dns = -1, serf_wan = -1 }
        bootstrap_expect = ${nodes.length}, retry_join = [${nodes.map(({ address }) => `"${address}"`)}]
        retry_interval = "1s", performance { raft_multiplier = 1 }
        disable_update_check = true, autopilot { cleanup_dead_servers = false }`,
    },
    command: ["consul", "agent", "-config-file=consul.hcl"],
  }),
  leads: async (node) => (await httpClient(node).get<Self>("/v1/agent/self")).Stats.consul.leader === "true",
  clients: {
    register: ({ http, options: { reads } }) => ({
      async read(key) {
        const path = `/v1/kv/${key}?raw${reads === "default" ? "" : `&${reads}`}`;
        const text = await http.get(path, { results: { 404: null } });
        return text === null ? null : Number(text);
      },
      write: (key, value) => http.put(`/v1/kv/${key}`, value),
    }),
  },
});
