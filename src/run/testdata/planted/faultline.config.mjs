// The secrets come from an option and from .env, and each begins with "planted".
import { defineSystem, defineWorkload, readEnvFile, z } from "faultline";

const look = {
  run: ({ http }) => http.get("/"),
  // A masked value would pass.
  invariant: ([login]) => login.includes("*"),
};

const system = defineSystem({
  name: "planted",
  options: z.object({ password: z.string().default("") }),
  defaults: { place: "simulated", workload: "load", duration: 1, rate: 10, faults: [] },
  services: {
    api: {
      ports: [8080],
      program: ({ listen, options }) => ({
        command: ["node", "./server.mjs"],
        env: { ...readEnvFile(".env"), HOST: listen, LOGIN: options.password },
      }),
    },
  },
  workloads: [defineWorkload({ name: "load", operations: ({ read }) => ({ look: read(look) }) })],
});

export default { systems: [system] };
