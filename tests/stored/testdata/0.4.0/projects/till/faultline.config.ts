import { defineConfig, defineSystem, defineWorkload, type Intended } from "faultline";

const intended: Intended = { staleMs: 1000 };

const payments = defineWorkload({
  name: "payments",
  operations: ({ read, write }) => ({
    pay: write({ run: ({ http }) => http.post("/pay") }),
    tip: write({ run: ({ http }) => http.post("/tip") }),
    total: read({ run: ({ http }) => http.get<number>("/total") }),
    tips: read({ run: ({ http }) => http.get<number>("/tips") }),
  }),
  intended,
});

const till = defineSystem({
  name: "till",
  entry: "api",
  services: {
    book: { ports: [8080], program: () => ({ command: ["node", "./book.mjs"] }) },
    api: {
      ports: [8080],
      program: ({ services }) => ({ command: ["node", "./api.mjs"], env: { BOOK: services.book.url } }),
    },
  },
  workloads: [payments],
});

export default defineConfig({ systems: [till] });
