import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, uniqueId, z } from "faultline";

export const deposits = defineWorkload({
  name: "deposits",
  operations: ({ read, write }) => ({
    deposit: write({
      args: { id: uniqueId, account: ["a", "b"], amount: (random) => random.between(1, 5) },
      retries: 5,
      run: ({ http }, deposit) => http.post("/deposit", deposit),
    }),
    balance: read({
      args: { account: ["a", "b"] },
      run: ({ http }, query) => http.get<number>("/balance", { query }),
      invariant: { "no balance is negative": (balance) => balance >= 0 },
    }),
  }),
  final: {
    read: ({ http }) => http.get<number>("/balance"),
    check: {
      "no deposit is lost": (total, { deposit }) => total >= sum(deposit.acknowledged),
      "no deposit counts twice": (total, { deposit }) => total <= sum(deposit.possible) || `${total} is too much`,
    },
  },
  model: {
    key: "account",
    init: 0,
    step: {
      deposit: (balance, { amount }) => ({ state: balance + amount }),
      balance: (balance) => ({ result: balance }),
    },
  },
});

function sum(some: readonly { readonly args: { readonly amount: number } }[]): number {
  return some.reduce((total, { args }) => total + args.amount, 0);
}

export default defineSystem({
  name: "accounts",
  options: z.object({ bug: z.enum(["", "negative", "no-key", "volatile"]).default("") }),
  defaults: { place: "simulated", nodes: 1, faults: ["kill"], duration: 6, rate: 10, faultInterval: 1 },
  program: ({ listen, options }) => ({
    command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))],
    env: { LISTEN: listen, BUG: options.bug },
  }),
  ports: [8080],
  workloads: [deposits],
});
