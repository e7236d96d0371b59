import { defineSystem, request, serve } from "faultline";
import { delayMs, forgets } from "./code.mjs";

const cell = defineSystem({
  name: "cell",
  defaults: { nodes: 1, workload: "register", faults: [], duration: 2, rate: 15, workloadOptions: { keys: 1 } },
  node(runtime) {
    const values = new Map();
    const isForgetful = runtime.random.chance(0.1) && forgets;
    const later = (act) => new Promise((resolve) => runtime.timer(delayMs * 1e6, () => resolve(act())));
    serve(runtime, {
      read: (key) => later(() => values.get(key) ?? null),
      write: (key, value) => later(() => void (isForgetful || values.set(key, value))),
    });
  },
  clients: {
    register: (node) => ({ read: (key) => request(node, "read", key), write: (key, value) => request(node, "write", key, value) }),
  },
});

export default { systems: [cell] };
