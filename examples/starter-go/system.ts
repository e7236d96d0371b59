/** A Go service on etcd. Replace it with your service. */
import { defineSystem, defineWorkload, etcd, z } from "faultline";

const sales = defineWorkload({
  name: "sales",
  operations: ({ read, write }) => ({
    sell: write({ run: ({ http }) => http.post<number>("/sell") }),
    sold: read({ run: ({ http }) => http.get<number>("/sold") }),
  }),
});

export default defineSystem({
  name: "tickets",
  summary: "a Go service on etcd",
  options: z.object({ bug: z.boolean().default(false) }),
  build: ["go", "build"],
  defaults: { place: "simulated", rate: 10 },
  services: {
    store: etcd({ replicas: 1 }),
    api: {
      replicas: 2,
      ports: [8080],
      ready: "/sold",
      program: ({ listen, services, options }) => ({
        command: [
          "./tickets",
          `-listen=${listen}:8080`,
          `-etcd=${services.store.urls.join(",")}`,
          `-retry-errors=${options.bug}`,
        ],
      }),
    },
  },
  workloads: [sales],
});
