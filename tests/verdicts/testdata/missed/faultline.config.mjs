// One system for each service of this folder. `--set fixed=true` removes a missed bug; `--set aim=true` provokes it.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, defineWorkload, effects, mariadb, postgres, redis, uniqueId, z } from "faultline";

const file = (name) => fileURLToPath(new URL(`${name}.cjs`, import.meta.url));
const adding = (name, read) =>
  defineWorkload({
    name,
    operations: ({ write }) => ({ add: write({ args: { id: uniqueId }, run: ({ http }, query) => http.post("/add", {}, { query }) }) }),
    final: {
      read,
      check: {
        "nothing is lost": (ids, { add }) => {
          const lost = add.acknowledged.find(({ args }) => !ids.includes(args.id));
          return lost === undefined || `${lost.args.id} is missing`;
        },
      },
    },
  });
const adds = adding("adds", ({ http }) => http.get("/done"));
const sends = adding("sends", async ({ effects }) => (await effects("outside")).map(({ path }) => path.slice(1)));
const echoes = defineWorkload({
  name: "echoes",
  operations: ({ read }) => ({
    echo: read({
      args: { id: uniqueId },
      run: ({ http }, query) => http.get("/echo", { query }),
      invariant: { "the reply is right": (got, { id }) => got === id },
    }),
  }),
});

const NEEDS = {
  redis: () => redis(),
  database: () => postgres({ schema: "create table items (id text)" }),
  outside: () => effects(),
  lines: () => ({ ports: [8080], program: ({ listen }) => ({ command: ["node", file("lines")], env: { HOST: listen } }) }),
  sentinels: () => redis({ replicas: 3, topology: "sentinel" }),
  pair: () => postgres({ replicas: 2 }),
  mysql: () => mariadb(),
};
const system = (name, needs, workload, { main = name, env, ...api } = {}) =>
  defineSystem({
    name,
    options: z.object({ fixed: z.boolean().default(false), aim: z.boolean().default(false) }),
    services: {
      ...Object.fromEntries(needs.map((need) => [need, NEEDS[need]()])),
      api: {
        ports: [8080],
        ...api,
        program: ({ listen, services, options }) => ({
          command: ["node", ...(options.aim ? ["--require", file("aim")] : []), file(main)],
          env: {
            HOST: listen,
            FIXED: String(options.fixed),
            AIM: name,
            ...env,
            ...Object.fromEntries(needs.map((need) => [`${need.toUpperCase()}_URL`, services[need].url])),
          },
        }),
      },
    },
    workloads: [workload],
  });
const ready = { ready: "/ready" };

export default defineConfig({
  systems: [
    system("quiet-errors", [], echoes),
    system("idle-drop", ["redis"], adds),
    system("read-only", ["database"], adds, ready),
    system("new-address", ["outside"], sends, ready),
    system("http-error", ["outside"], sends),
    system("redis-error", ["redis"], adds),
    system("sql-error", ["database"], adds),
    system("calendar", [], echoes),
    system("zone", [], echoes, { env: { TZ: "Asia/Tokyo" } }),
    system("two-readings", [], echoes),
    system("long-pause", ["redis"], adds, { replicas: 2 }),
    system("split", ["lines"], echoes),
    system("half-reply", ["lines"], echoes),
    system("with-sentinel", ["sentinels"], echoes, { main: "reached" }),
    system("with-standby", ["pair"], echoes, { main: "reached" }),
    system("with-mysql", ["mysql"], echoes, { main: "reached" }),
    system("crash", ["database"], adds, ready),
    system("leak", ["database"], adds, ready),
    system("early-ack", ["redis"], adds),
    system("expiring", [], echoes),
    system("reached", [], echoes),
  ],
});
