import { defineConfig, defineSystem, defineWorkload } from "faultline";

const labels = defineWorkload({
  name: "labels",
  operations: ({ read }) => ({
    label: read({ run: ({ http }) => http.get<string>("/label"), invariant: (label) => label !== "" || "the label is empty" }),
  }),
});

const stocks = defineWorkload({
  name: "stocks",
  maxReplyBytes: 1000,
  compareEndState: false,
  operations: ({ read }) => ({
    stock: read({
      run: ({ http }) => http.get<number>("/stock", { maxReplyBytes: 100 }),
      invariant: (stock) => (stock < 0 ? "the stock is negative" : stock < 10 || "the stock is too large"),
    }),
  }),
});

const kiosk = defineSystem({
  name: "kiosk",
  defaults: { place: "simulated", duration: 2, rate: 10, faults: [] },
  services: { api: { ports: [8080], program: () => ({ command: ["node", "./api.mjs"] }) } },
  workloads: [labels, stocks],
});

export default defineConfig({ systems: [kiosk] });
