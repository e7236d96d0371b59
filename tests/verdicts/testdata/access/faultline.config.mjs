import { defineConfig, defineSystem, defineWorkload, etcd, mariadb, uniqueId, z } from "faultline";
import { createConnection } from "mariadb";

const flags = defineSystem({
  name: "flags",
  options: z.object({ fixed: z.boolean().default(false), prefix: z.string().default("flags/") }),
  defaults: { place: "simulated", faults: [], duration: 1, rate: 3, seed: 1 },
  services: {
    store: etcd({ tls: true, tokenTtlSeconds: 5, users: { api: { password: "open sesame", write: ["flags/"] } } }),
    api: {
      ports: [8080],
      program: ({ listen, services: { store }, options }) => ({
        command: ["node", "api.cjs"],
        files: { "ca.pem": store.tls.ca },
        env: { HOST: listen, ETCD: store.url, FIXED: `${options.fixed}`, PREFIX: options.prefix },
      }),
    },
  },
  workloads: [
    defineWorkload({
      name: "flags",
      operations: ({ write }) => ({ set: write({ args: { flag: uniqueId }, run: ({ http }, { flag }) => http.post(`/${flag}`) }) }),
    }),
  ],
});

const migrated = defineSystem({
  name: "migrated",
  defaults: { place: "simulated", faults: [], duration: 1, rate: 3, seed: 1 },
  services: {
    db: mariadb({
      schema: "create table log (entry text); insert into log values ('schema')",
      migrations: "migrations",
      migrate: `mariadb --no-defaults --user=root faultline --execute "call note('command')"`,
    }),
  },
  workloads: [
    defineWorkload({
      name: "log",
      connect: ({ services: { db } }) => createConnection({ host: db.address, port: db.port, user: "root", database: "faultline" }),
      operations: ({ read }) => ({
        entries: read({
          run: async ({ client }) => (await client.query("select entry from log")).map(({ entry }) => entry).join(),
          invariant: (entries) => entries === "schema,GOOSE;,DELIMITER,COMMAND" || entries,
        }),
      }),
    }),
  ],
});

export default defineConfig({ systems: [flags, migrated] });
