import { defineSystem, request, serve } from "faultline";
import { isFixed } from "./code.mjs";

/** Registers in a log. The bug needs many outages: from its fifth boot on, the node ignores the log. */
const diary = defineSystem({
  name: "diary",
  defaults: { nodes: 1, workload: "register", faults: ["kill"], workloadOptions: { keys: 1 } },
  node(runtime) {
    const { disk } = runtime;
    const log = disk.open("log");
    const records = new TextDecoder().decode(disk.read("log")).split("\n").slice(0, -1).map((line) => JSON.parse(line));
    const append = (record) => log.append(new TextEncoder().encode(`${JSON.stringify(record)}\n`));
    const writes = records.filter((record) => record !== "boot");
    const values = new Map(isFixed || records.length - writes.length < 4 ? writes : []);
    append("boot");
    serve(runtime, {
      read: (key) => values.get(key) ?? null,
      write(key, value) {
        append([key, value]);
        values.set(key, value);
      },
    });
  },
  clients: {
    register: (node) => ({ read: (key) => request(node, "read", key), write: (key, value) => request(node, "write", key, value) }),
  },
});

export default { systems: [diary] };
