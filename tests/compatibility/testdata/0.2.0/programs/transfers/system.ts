import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, postgres, z } from "faultline";

const transfers = defineWorkload({
  name: "transfers",
  operations: ({ read, write }) => ({
    transfer: write({
      args: { from: [1, 2, 3], to: [1, 2, 3], amount: (random) => random.between(1, 20) },
      run: ({ http }, transfer) => http.post("/transfer", transfer),
    }),
    balances: read({
      run: ({ http }) => http.get<number[]>("/balances"),
      invariant: { "money is conserved": (balances) => balances.reduce((a, b) => a + b) === 300 },
    }),
  }),
});

const schema = "create table accounts as select id, 100 as balance from generate_series(1, 3) id";

export default defineSystem({
  name: "bank",
  options: z.object({ bug: z.boolean().default(false) }),
  services: {
    db: postgres({ schema }),
    api: {
      replicas: 2,
      ports: [8080],
      program: ({ listen, options, services }) => ({
        command: ["node", fileURLToPath(new URL("api.mjs", import.meta.url))],
        env: { LISTEN: listen, DATABASE_URL: services.db.url, BUG: String(options.bug) },
      }),
    },
  },
  workloads: [transfers],
});
