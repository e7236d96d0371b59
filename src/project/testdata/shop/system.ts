import { defineSystem, z } from "faultline";

export default defineSystem({
  name: "shop",
  options: z.object({ mistake: z.string().default(""), byName: z.boolean().default(false) }),
  defaults: { duration: 4, rate: 10, faultInterval: 1, timeout: 1 },
  services: {
    api: {
      replicas: 2,
      ports: [8080],
      ready: "/get",
      program: ({ listen, services: { store }, options }) => ({
        command: ["node", "api.mjs"],
        env: { HOST: listen, STORE: options.byName ? "http://store:9000" : store.url, MISTAKE: options.mistake },
      }),
    },
    store: { ports: [9000], program: ({ listen }) => ({ command: ["node", "store.mjs"], env: { HOST: listen } }) },
  },
  clients: { counter: ({ http }) => ({ add: (amount) => http.get(`/add/${amount}`), read: () => http.get("/get") }) },
});
