import { defineSystem, defineWorkload, postgres } from "faultline";

const orders = defineWorkload({
  name: "orders",
  operations: ({ write }) => ({ order: write({ run: ({ http }) => http.post("/") }) }),
  final: { read: ({ http }) => http.get("/"), check: { "one order is enough": (count) => count <= 1 } },
});

export default defineSystem({
  name: "shop",
  services: {
    db: postgres({ schema: "create table orders (item text)" }),
    api: {
      ports: [8080],
      program: ({ listen, services }) => ({
        command: ["node", "api.mjs"],
        env: { DATABASE_URL: services.db.url, HOST: listen, SHOP: "corner", STATUS: process.env.STATUS ?? 200 },
      }),
    },
  },
  workloads: [orders],
});
