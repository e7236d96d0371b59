import { defineConfig, defineSystem, defineWorkload } from "faultline";

const items = defineWorkload({
  name: "items",
  operations: ({ read }) => ({
    item: read({
      run: ({ http }) => http.get<{ label: string; stock: number }>("/item"),
      invariant: ({ label, stock }) => (label === "" ? "the label is empty" : stock >= 0 || "the stock is negative"),
    }),
  }),
});

const shelf = defineSystem({
  name: "shelf",
  defaults: { place: "simulated", duration: 2, rate: 20, faults: [] },
  services: { api: { ports: [8080], program: () => ({ command: ["node", "./api.mjs"] }) } },
  workloads: [items],
});

export default defineConfig({ systems: [shelf] });
