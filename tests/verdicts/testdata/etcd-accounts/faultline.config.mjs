import { defineConfig, defineSystem, defineWorkload, etcd } from "faultline";

const key = ["a", "b", "c"];
const operations = ({ read, write }) => ({
  add: write({ args: { key }, run: ({ http }, { key }) => http.post(`/add?${key}`) }),
  routes: read({ run: ({ http }) => http.get("/routes") }),
});
const routes = defineWorkload({
  name: "routes",
  operations,
  final: {
    read: async ({ http }) => ({ stored: await http.get("/list?/routes/"), cached: await http.get("/routes") }),
    check: { "the cache is complete": ({ stored, cached }) => `${stored}` === `${cached}` },
  },
});
const instances = defineWorkload({
  name: "instances",
  operations,
  final: {
    read: ({ http }) => http.get("/list?/instances/"),
    check: { "both are registered": (keys) => keys.length === 2 },
  },
});

const system = (name, workload, members = 1) =>
  defineSystem({
    name,
    defaults: { place: "simulated" },
    services: {
      store: etcd({ replicas: members }),
      api: {
        replicas: 2,
        ports: [8080],
        program: (node) => ({
          command: ["./service", name],
          env: { HOST: node.listen, NAME: node.name, ETCD: node.services.store.urls.join() },
        }),
      },
    },
    workloads: [workload],
  });

export default defineConfig({
  systems: [
    system("gap", routes),
    system("resumes-now", routes),
    system("no-leader", routes, 3),
    system("empty-lease", instances),
  ],
});
