/**
 * Four correct programs on libraries with a bug. `faultline hunt --system NAME` finds each; with
 * `--set control=true` the program avoids the bug. No fault or latency is named: see docs/guides/services.md.
 */
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, defineWorkload, etcd, postgres, redis, uniqueId, z } from "faultline";

const options = z.object({ control: z.boolean().default(false) });
const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const transfers = defineWorkload({
  name: "transfers",
  operations: ({ read, write }) => ({
    transfer: write({
      args: { from: (random) => random.between(1, 49), amount: [1, 2, 3] },
      run: ({ http }, query) => http.get("/transfer", { query }),
    }),
    total: read({
      run: ({ http }) => http.get<number>("/total"),
      invariant: { "the accounts sum to 0": (total) => total === 0 },
    }),
  }),
});

const jobs = defineWorkload({
  name: "queued-jobs",
  operations: ({ write }) => ({
    add: write({ args: { id: uniqueId }, run: ({ http }, query) => http.get("/add", { query }) }),
  }),
  final: {
    read: ({ http }) => http.get<string[]>("/done"),
    check: {
      "every job runs": (done, { add }) => add.acknowledged.every(({ args }) => done.includes(args.id)),
    },
    // A job whose worker was killed is handed out again after its lock and two checks for stalled jobs, of 30 s each.
    withinMs: 120_000,
  },
});

const flags = defineWorkload({
  name: "flags",
  operations: ({ write }) => ({
    set: write({ args: { flag: uniqueId }, run: ({ http }, query) => http.get("/set", { query }) }),
  }),
  final: {
    read: ({ http }) => http.get<string[]>("/flags"),
    check: {
      "every replica has every flag": (known, { set }) =>
        set.acknowledged.every(({ args }) => known.includes(args.flag)),
    },
  },
});

function bank(name: string, buggy: string, control: string) {
  return defineSystem({
    name,
    options,
    services: {
      db: postgres({
        schema: "create table accounts as select id, 0 as balance from generate_series(1, 50) id",
        // On a stock server, a client that loses power keeps its locks and connections for two hours.
        settings: { tcp_keepalives_idle: 5, tcp_keepalives_interval: 1, tcp_keepalives_count: 10 },
      }),
      api: {
        ports: [8080],
        ready: "/total",
        // Both versions of postgres.js can also crash when a connection is reset, which would hide the other bug.
        restart: true,
        program: ({ listen, services, options }) => ({
          command: ["node", file("bank.mjs"), options.control ? control : buggy],
          env: { HOST: listen, DATABASE_URL: services.db.url },
        }),
      },
    },
    workloads: [transfers],
  });
}

const bullmq = defineSystem({
  name: "bullmq",
  options,
  services: {
    queue: redis({ persistence: "aof-always" }),
    api: {
      ports: [8080],
      program: ({ listen, services, options }) => ({
        command: ["node", file("jobs.mjs"), options.control ? "bullmq-fixed" : "bullmq-buggy"],
        env: { HOST: listen, REDIS_URL: services.queue.url },
      }),
    },
  },
  workloads: [jobs],
});

const etcd3 = defineSystem({
  name: "etcd3",
  options,
  services: {
    store: etcd({ lacks: { backups: "the API is restarted after a restore" } }),
    api: {
      replicas: 2,
      ports: [8080],
      ready: "/flags",
      program: ({ listen, services, options }) => ({
        command: ["node", file("flags.mjs"), ...(options.control ? ["repaired"] : [])],
        env: { HOST: listen, ETCD: services.store.url },
      }),
    },
  },
  workloads: [flags],
});

export default defineConfig({
  systems: [
    bank("postgres-js", "postgres-buggy", "postgres-fixed"),
    bank("drizzle", "drizzle", "kysely"),
    bullmq,
    etcd3,
  ],
});
