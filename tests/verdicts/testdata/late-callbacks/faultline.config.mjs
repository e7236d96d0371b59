import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem } from "faultline";

const cached = defineSystem({
  name: "cached",
  defaults: { place: "simulated", nodes: 1 },
  durable: false,
  ports: [8080],
  program: () => ({ command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))] }),
  clients: {
    register: ({ http }) => ({
      read: async (key) => (await http.get(`/${key}`)).value,
      write: (key, value) => http.put(`/${key}/${value}`),
    }),
  },
});

export default defineConfig({ systems: [cached] });
