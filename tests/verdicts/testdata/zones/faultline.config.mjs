import { defineConfig, defineSystem, effects, etcd, z } from "faultline";

export default defineConfig({
  systems: [
    defineSystem({
      name: "holders",
      options: z.object({ fixed: z.boolean().default(false) }),
      defaults: { workload: "leader" },
      services: {
        store: etcd({ replicas: 3 }),
        out: effects(),
        worker: {
          replicas: 2,
          program: ({ id, services, options }) => ({
            command: ["node", "worker.mjs"],
            env: { ID: `${id}`, ETCD: services.store.urls.join(), OUT: services.out.url, FIXED: options.fixed ? "1" : "" },
          }),
        },
      },
    }),
  ],
});
