/** Deposits arrive at an API, wait in Redis, and are booked in PostgreSQL by a worker. Replace it with your service. */
import { defineSystem, defineWorkload, postgres, redis, uniqueId, z } from "faultline";

const SCHEMA = `
  create table account (balance int not null);
  create table booked (id text primary key);
  insert into account values (0)`;

// What clients do, and what must be true in the end.
const deposits = defineWorkload({
  name: "deposits",
  operations: ({ write }) => ({
    deposit: write({
      args: { id: uniqueId },
      run: ({ http }, { id }) => http.post("/deposits", { id, amount: 1 }),
    }),
  }),
  final: {
    read: ({ http }) => http.get<number>("/balance"),
    check: {
      "no deposit is lost": (balance, { deposit }) => balance >= deposit.acknowledged.length,
      "no deposit is booked twice": (balance, { deposit }) => balance <= deposit.possible.length,
    },
  },
});

export default defineSystem({
  name: "bank",
  summary: "an API and a worker on PostgreSQL and Redis",
  options: z.object({ bug: z.boolean().default(false) }),
  services: {
    db: postgres({ schema: SCHEMA }),
    queue: redis(),
    api: {
      replicas: 2,
      ports: [8080],
      program: ({ listen, services }) => ({
        command: ["node", "./api.mjs"],
        env: { HOST: listen, DATABASE_URL: services.db.url, REDIS_URL: services.queue.url },
      }),
    },
    worker: {
      program: ({ services, options }) => ({
        command: ["node", "./worker.mjs", ...(options.bug ? ["--trust-the-queue"] : [])],
        env: { DATABASE_URL: services.db.url, REDIS_URL: services.queue.url },
      }),
    },
  },
  workloads: [deposits],
});
