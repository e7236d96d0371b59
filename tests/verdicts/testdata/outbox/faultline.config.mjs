// An outbox whose relay skips a row that commits late. `--set fixed=true` removes the bug.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, postgres, z } from "faultline";

const outbox = defineSystem({
  name: "outbox",
  options: z.object({ fixed: z.boolean().default(false) }),
  services: {
    db: postgres({ schema: "create table outbox (id serial primary key, item int, sent boolean default false)" }),
    api: {
      ports: [8080],
      program: ({ services, options }) => ({
        command: ["node", fileURLToPath(new URL("outbox.cjs", import.meta.url))],
        env: { DATABASE: services.db.url, FIXED: options.fixed ? "1" : "" },
      }),
    },
  },
  clients: { set: ({ http }) => ({ add: (item) => http.post(`/${item}`), read: () => http.get("/") }) },
});

export default defineConfig({ systems: [outbox] });
