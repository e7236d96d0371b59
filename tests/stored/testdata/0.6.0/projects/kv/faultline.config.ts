import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem } from "faultline";

const system = defineSystem({
  name: "kv",
  defaults: { place: "simulated", nodes: 3 },
  ports: [8080],
  program: ({ name, nodes, directory }) => ({
    command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))],
    env: { NODE_ID: name, PEERS: nodes.filter((peer) => peer.name !== name).map(({ address }) => `${address}:8080`).join(), DATA_DIR: directory },
  }),
  quorum: "majority",
  protocol: "raft",
  admin: { snapshot: ({ http }) => http.post("/snapshot") },
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put(`/kv/${key}`, { value }, { fail: [503] }),
      read: async (key) => (await http.get<{ value: number } | null>(`/kv/${key}`, { results: { 404: null } }))?.value ?? null,
    }),
  },
});

export default defineConfig({ systems: [system] });
