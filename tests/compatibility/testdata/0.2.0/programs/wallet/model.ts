/** The same service, checked against a model instead of by the built-in workload `counter`. */
import { defineSystem, defineWorkload } from "faultline";
import wallet from "./system.ts";

const deposits = defineWorkload({
  name: "deposits",
  operations: ({ read, write }) => ({
    deposit: write({ args: { n: [1, 10] }, run: ({ http }, args) => http.post("/deposit", args) }),
    balance: read({ run: ({ http }) => http.get<number>("/balance") }),
  }),
  model: {
    init: 0,
    step: {
      deposit: (balance, { n }) => ({ state: balance + n }),
      balance: (balance) => ({ result: balance }),
    },
  },
});

export default defineSystem({ ...wallet, workloads: [deposits] });
