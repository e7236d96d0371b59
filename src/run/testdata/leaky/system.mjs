// Each secret begins with "hush", and takes another way.
import { defineSystem, defineWorkload, z } from "faultline";

const look = {
  args: () => process.env.SHOP_TOKEN,
  run: ({ http }, path) => http.get(`/${path}`, { headers: { "x-auth": "hush1header" } }),
  // A masked value would pass.
  invariant: ([key]) => key.includes("*"),
};

const fail = {
  run: () => {
    throw new Error(`no access to /srv/${process.env.SHOP_PASSWORD}/a with hush6file`);
  },
};

export default defineSystem({
  name: "leaky",
  options: z.object({ stripe: z.string().default("hush2option"), crash: z.boolean().default(false) }),
  defaults: { place: "simulated", workload: "load", duration: 1, rate: 10, faults: [] },
  services: {
    api: {
      ports: [8080],
      program: ({ listen, options }) => ({
        command: ["node", "./server.mjs", "--password", "hush3flag"],
        env: {
          HOST: listen,
          PAYMENT_KEY: options.stripe,
          DATABASE_URL: "postgres://shop:hush4url@db/shop",
          ...(options.crash && { CRASH: 1 }),
        },
      }),
    },
  },
  workloads: [defineWorkload({ name: "load", operations: ({ read }) => ({ look: read(look) }) }), defineWorkload({ name: "errors", operations: ({ read }) => ({ look: read(look), fail: read(fail) }) })],
});
