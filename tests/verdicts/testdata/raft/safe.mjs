import { fileURLToPath } from "node:url";
import { defineSystem, z } from "faultline";

export default defineSystem({
  name: "safe",
  options: z.object({ ways: z.string().default("") }),
  defaults: { place: "simulated", nodes: 3, duration: 2, rate: 10 },
  protocol: "raft",
  ports: [7000],
  program: ({ name, options }) => ({
    command: ["node", fileURLToPath(new URL("peer.mjs", import.meta.url))],
    env: { ME: name, WAYS: options.ways },
  }),
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put(`/kv/${key}`, { value }, { fail: [503] }),
      read: async (key) => (await http.get(`/kv/${key}`)).value,
    }),
  },
});
