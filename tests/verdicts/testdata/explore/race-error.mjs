// DECLARED is a status that the write may return.
import { defineSystem, defineWorkload, effects, z } from "faultline";

const options = { unknown: process.env.DECLARED ? [Number(process.env.DECLARED)] : [] };

export default defineSystem({
  name: "race-error",
  options: z.object({ fixed: z.boolean().default(false) }),
  defaults: { place: "simulated" },
  services: {
    out: effects(),
    api: { ports: [8080], program: ({ options, services }) => ({ command: ["node", "race-error.cjs"], env: { FIXED: `${options.fixed}`, OUT: services.out.url } }) },
  },
  workloads: [defineWorkload({ name: "calls", operations: ({ write }) => ({ like: write({ run: ({ http }) => http.post("/like", undefined, options) }) }) })],
});
