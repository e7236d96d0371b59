// Everyday mistakes of services, with operations and no property. `--set right=true` gives the right form.
// The variable FORM is the seed of their names, orders and wrappers.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, defineWorkload, effects, postgres, redis, uniqueId, z } from "faultline";
import { formOf } from "./forms.mjs";

const { FORM = "0" } = process.env;
const form = formOf(Number(FORM));
const schema = `
  create table counters (name text primary key, n int not null);
  create table items (id serial, token uuid, name text, state text default 'new', created timestamptz default now());
  create table keys (key text primary key);
  insert into counters values ('a', 1), ('b', 1)`;
const NEEDS = { db: () => postgres({ schema }), redis: () => redis(), outside: () => effects({ idempotency: true }) };

const system = (name, needs, { routes = ["write", "read"], replicas = 1, pool = 10, ...retried } = {}) =>
  defineSystem({
    name,
    options: z.object({ right: z.boolean().default(false) }),
    services: {
      ...Object.fromEntries(needs.map((need) => [need, NEEDS[need]()])),
      api: {
        replicas,
        ports: [8080],
        program: ({ listen, services, options }) => ({
          command: ["node", fileURLToPath(new URL("services.mjs", import.meta.url)), name],
          env: {
            FORM,
            HOST: listen,
            POOL: String(pool),
            RIGHT: String(options.right),
            ...Object.fromEntries(needs.map((need) => [`${need.toUpperCase()}_URL`, services[need].url])),
          },
        }),
      },
    },
    workloads: [
      defineWorkload({
        name: `${name}-requests`,
        operations: ({ read, write }) =>
          Object.fromEntries(form.inOrder(routes).map((route) => [form.route(route), route === "read"
            ? read({ run: ({ http }) => http.get(`/${form.route(route)}`) })
            : write({ args: form.args({ id: uniqueId }), ...retried, run: ({ http }, query) => http.post(`/${form.route(route)}`, {}, { query }) })])),
      }),
    ],
  });
const three = { routes: ["write", "other", "read"] };

export default defineConfig({
  systems: [
    system("lost-update", ["db"]),
    system("double-signup", ["db"]),
    system("ship-and-cancel", ["db"], three),
    system("rewritten-list", ["redis"]),
    system("retried-commit", ["db"]),
    system("key-per-attempt", ["outside"], { routes: ["write"] }),
    system("ignored-status", ["outside"], { routes: ["write"] }),
    system("outside-transaction", ["db"]),
    system("write-skew", ["db"], three),
    system("unawaited-write", ["db"]),
    system("leaked-connection", ["db"], { pool: 1 }),
    system("invalidated-first", ["db", "redis"]),
    system("cached-rejection", ["db"], { routes: ["read"] }),
    system("popped-job", ["redis"]),
    system("dual-write", ["db", "redis"]),
    system("resent-outbox", ["db", "outside"]),
    system("endless-lock", ["db", "redis"]),
    system("local-mutex", ["db"], { replicas: 2 }),
    system("key-before-work", ["db"], { retries: 2 }),
    system("key-after-work", ["redis"], { retries: 2 }),
  ],
});
