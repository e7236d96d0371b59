// Definitions of one store, most of them with a mistake. Each call of a hook prints a line.
import { defineConfig, defineSystem } from "faultline";

const store = (name, { nodes = 1, seconds = 0, ports = (id) => [7000 + id], ...hooks }) =>
  defineSystem({
    name,
    defaults: { place: "simulated", nodes, faults: [], duration: 1 },
    program: ({ id }) => ({ command: ["node", "server.mjs", `700${id}`, `${seconds}`], ports: ports(id) }),
    clients: {
      register: ({ http }) => ({
        write: (key, value) => http.put(`/kv/${key}`, value),
        read: (key) => http.get(`/kv/${key}`),
      }),
    },
    ...hooks,
  });

const counted = (hook) => (context) => {
  console.error("called");
  return hook(context);
};
const ready = counted(async ({ http }) => (await http.get("/status")).leader.id);

export default defineConfig({
  systems: [
    store("wrong-port", { nodes: 3, bootTimeoutMs: 2000, ports: (id) => [[7001, 5100, 5200][id - 1]] }),
    store("no-ports", { nodes: 3, ports: (id) => (id === 1 ? [7001] : []) }),
    store("no-close", { connect: counted(() => ({})), setup() {} }),
    store("misspelt-field", { setup: counted(({ htp }) => htp.get("/status")) }),
    store("missing-function", { ready: counted(({ http }) => http.get("/status").then(() => http.ping())) }),
    store("late-leader", { seconds: 20, ready }),
    store("no-leader", { seconds: 1000, ready }),
    store("very-late-leader", { seconds: 40, bootTimeoutMs: 60_000, ready }),
  ],
});
