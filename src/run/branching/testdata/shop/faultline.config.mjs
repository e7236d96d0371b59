import { existsSync } from "node:fs";
import { defineSystem, defineWorkload, redis, z } from "faultline";

/** Stands for a snapshot that is restored wrongly. */
const lies = existsSync("lies") && process.argv[1].includes("snapshot-worker");

const sales = defineWorkload({
  name: "sales",
  setup: ({ http }) => http.post("/open"),
  operations: ({ write }) => {
    let sent = 0;
    return {
      sell: write({
        async run({ http, state }) {
          sent++;
          const { total } = await http.post(`/sell/${state.shop}`).catch((error) => {
            if (lies) return { total: 1_000 };
            throw error;
          });
          return total <= 100 + 5 * sent;
        },
        invariant: (isPlausible) => isPlausible,
      }),
    };
  },
});

const shop = defineSystem({
  name: "shop",
  options: z.object({ variant: z.enum(["right", "careless", "reopened"]).default("right") }),
  services: {
    db: redis({ persistence: "stock" }),
    api: {
      ports: [8080],
      program: ({ services, options }) => ({ command: ["node", "./shop.mjs", options.variant, services.db.url] }),
    },
  },
  workloads: [sales],
});

export default { systems: [shop] };
