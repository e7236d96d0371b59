import { fileURLToPath } from "node:url";
import { defineSystem, z } from "faultline";

export default defineSystem({
  name: "watched",
  options: z.object({ mistake: z.enum(["none", "loses", "repeats", "reorders"]).default("none") }),
  defaults: {
    place: "simulated",
    nodes: 1,
    concurrency: 4,
    faults: ["kill"],
    faultInterval: 2,
    duration: 6,
    rate: 40,
  },
  ports: [4100],
  program: ({ options }) => ({
    command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))],
    env: { MISTAKE: options.mistake },
  }),
  clients: {
    watch: ({ http }) => ({
      write: (key, value) => http.put(`/${key}`, { value }),
      async *watch(key, { lines, after, confirm }) {
        for await (const line of lines(`/${key}?after=${after ?? ""}`)) {
          const { ready, value, index } = JSON.parse(line);
          if (ready) confirm();
          else yield { value, cursor: index };
        }
      },
    }),
  },
});
