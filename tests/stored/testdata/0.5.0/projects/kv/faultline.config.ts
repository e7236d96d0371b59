import { defineConfig, defineSystem } from "faultline";

const system = defineSystem({
  name: "kv",
  defaults: { place: "simulated" },
  compose: "compose.yaml",
  quorum: "majority",
  protocol: "raft",
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put(`/kv/${key}`, { value }, { fail: [503] }),
      read: async (key) => (await http.get<{ value: number } | null>(`/kv/${key}`, { results: { 404: null } }))?.value ?? null,
    }),
  },
});

export default defineConfig({ systems: [system] });
