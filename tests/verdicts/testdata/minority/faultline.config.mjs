import { DefiniteError, defineConfig, defineSystem, defineWorkload, effects, etcd, uniqueId, z } from "faultline";

const ids = (name, add) =>
  defineWorkload({
    name,
    operations: ({ write }) => ({ add: write({ args: { id: uniqueId }, run: add }) }),
    final: {
      read: ({ http }) => http.get("/"),
      check: { "no id is lost": (all, { add }) => add.acknowledged.every(({ args }) => all.includes(args.id)) },
    },
  });
const direct = ({ http, services }, { id }) =>
  http.post(`${services.store.url}/v3/kv/put`, { key: btoa(`/${id}`), value: btoa(id) });
const connected = defineWorkload({
  name: "connected",
  operations: ({ read }) => ({ look: read({ run: ({ http }) => http.get("/") }) }),
  final: { read: ({ http }) => http.get("/"), check: { "it is connected": (text) => String(text) === "true" } },
});

/** A request that found nobody listening has certainly failed. */
const declaring = (error) => Promise.reject(/ECONNREFUSED/.test(error.message) ? new DefiniteError("not connected") : error);

const options = z.object({ driver: z.string().default("right"), given: z.number().default(3) });
const api = (file, env) => ({
  ports: [8080],
  program: (node) => ({ command: ["node", file], env: { DRIVER: node.options.driver, ...env(node) } }),
});

export default defineConfig({
  systems: [
    defineSystem({
      name: "ids",
      options,
      services: {
        store: etcd({ replicas: 3 }),
        api: api("api.mjs", ({ services, options }) => ({ ETCD: services.store.urls.slice(0, options.given).join() })),
      },
      workloads: [ids("ids", ({ http }, { id }) => http.put(`/${id}`)), ids("direct", direct)],
      clients: {
        set: ({ http }) => ({
          add: (element) => http.put(`/${element}`),
          read: async () => (await http.get("/")).map(Number),
        }),
      },
    }),
    defineSystem({
      name: "exiting",
      options,
      services: {
        store: etcd({ replicas: 3 }),
        api: { ...api("exiting.mjs", ({ services }) => ({ ETCD: services.store.urls.join() })), restart: true },
      },
      clients: {
        set: ({ http }) => ({
          add: (element) => http.put(`/${element}`).catch(declaring),
          read: async () => (await http.get("/").catch(declaring)).map(Number),
        }),
      },
    }),
    defineSystem({
      name: "caller",
      options,
      services: { out: effects(), api: api("caller.mjs", ({ services }) => ({ OUT: services.out.url })) },
      workloads: [connected],
    }),
    defineSystem({
      name: "expiry",
      defaults: { place: "simulated" },
      services: { api: { ports: [8080], program: () => ({ command: ["/usr/bin/python3", "expiry.py"], env: { FIXED: process.env.FIXED ?? "" } }) } },
      workloads: [connected],
    }),
  ],
});
