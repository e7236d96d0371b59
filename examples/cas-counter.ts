import { defineWorkload } from "faultline";

export const counter = defineWorkload({
  name: "cas-counter",
  operations: ({ read, write }) => ({
    get: read({ run: async ({ kv }) => Number((await kv.get("n"))?.value ?? 0) }),
    add: write({ run: ({ kv }) => kv.update("n", (n = "0") => String(Number(n) + 1)) }),
  }),
  model: {
    init: 0,
    step: { get: (n) => ({ result: n }), add: (n) => [{ state: n + 1, result: true }, { result: false }] },
  },
});
