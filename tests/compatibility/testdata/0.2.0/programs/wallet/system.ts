import { defineSystem, postgres } from "faultline";

export default defineSystem({
  name: "wallet",
  services: {
    db: postgres({ schema: "create table wallet as select 0 as balance" }),
    api: {
      ports: [8080],
      program: ({ services }) => ({ command: ["node", "api.mjs"], env: { DATABASE_URL: services.db.url } }),
    },
  },
  clients: {
    counter: ({ http }) => ({ add: (n) => http.post("/deposit", { n }), read: () => http.get("/balance") }),
  },
});
