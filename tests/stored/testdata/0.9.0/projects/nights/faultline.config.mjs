import { defineSystem, request, serve } from "faultline";
import { bugs, delayMs } from "./code.mjs";

const cell = defineSystem({
  name: "cell",
  defaults: { nodes: 1, workload: "register", faults: [], duration: 1, rate: 15 },
  node(runtime) {
    const [values, elements] = [new Map(), []];
    let count = 0;
    const later = (act) => new Promise((resolve) => runtime.timer(delayMs * 1e6, () => resolve(act())));
    serve(runtime, {
      read: (key) => later(() => values.get(key) ?? null),
      write: (key, value) => later(() => void (bugs.includes("forgets") || values.set(key, value))),
      insert: (element) => later(() => void (bugs.includes("drops") || elements.push(element))),
      elements: () => later(() => elements),
      add: (delta) => later(() => void (count += bugs.includes("doubles") ? 2 * delta : delta)),
      count: () => later(() => count),
    });
  },
  clients: {
    register: (node) => ({ read: (key) => request(node, "read", key), write: (key, value) => request(node, "write", key, value) }),
    set: (node) => ({ add: (element) => request(node, "insert", element), read: () => request(node, "elements") }),
    counter: (node) => ({ add: (delta) => request(node, "add", delta), read: () => request(node, "count") }),
  },
});

export default { systems: [cell] };
