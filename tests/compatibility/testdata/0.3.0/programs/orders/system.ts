/** An API with a login and ids of its own, tested by operations that are written down, and by those of its document. */
import { defineSystem, defineWorkload, madeBy } from "faultline";

const ann = { name: "ann", password: "secret" };

const payments = defineWorkload({
  name: "payments",
  setup: ({ http }) => http.post("/register", ann),
  login: ({ http }) => http.post("/login", ann),
  operations: ({ write }) => {
    const order = write({
      args: { quantity: [1, 2, 3] },
      run: ({ http }, args) => http.post<{ id: string }>("/orders", args),
    });
    const pay = write({
      args: { id: madeBy(order, ({ id }) => id) },
      run: ({ http }, { id }) => http.post<{ charges: number }>(`/orders/${id}/pay`),
      invariant: { "an order is charged once": ({ charges }) => charges === 1 },
    });
    return { order, pay };
  },
});

const documented = defineWorkload({
  name: "documented",
  setup: ({ http }) => http.post("/register", ann),
  login: ({ http }) => http.post("/login", ann),
  openapi: "./openapi.json",
});

export default defineSystem({
  name: "orders",
  defaults: { faults: [], duration: 3, rate: 30 },
  bugs: [{ name: "race", summary: "marks an order as paid only after the charge" }],
  services: {
    api: {
      ports: [8080],
      program: ({ plan }) => ({ command: ["node", "./api.mjs"], env: { BUG: plan.bug } }),
    },
  },
  workloads: [payments, documented],
});
