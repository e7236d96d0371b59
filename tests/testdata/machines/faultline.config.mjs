import { join } from "node:path";
import { defineConfig, defineSystem } from "faultline";
import settings from "./settings.cjs";

const common = {
  defaults: { place: "simulated", nodes: 1, duration: 3, rate: 5, faults: ["kill"], faultInterval: 1 },
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put(`/${key}`, { value }),
      read: async (key) => (await http.get(`/${key}`)).value,
    }),
  },
};

export default defineConfig({
  systems: [
    defineSystem({ ...common, name: "composed", compose: "compose.yaml" }),
    defineSystem({
      ...common,
      name: "scripted",
      ports: [settings.port],
      program: ({ directory }) => ({ command: ["npm", "start"], env: { DATA_DIR: join(directory, "keys") } }),
    }),
  ],
});
