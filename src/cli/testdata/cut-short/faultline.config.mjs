// The test steers the server and the checker by files, so that a plan stays the same when its bug goes away.
import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { defineSystem } from "faultline";

const here = (name) => fileURLToPath(new URL(name, import.meta.url));
const call = async (node, method, path) => (await fetch(`http://${node.address}:8612/${path}`, { method })).json();

const bag = defineSystem({
  name: "bag",
  defaults: { nodes: 1, workload: "set", faults: [], rate: 40, concurrency: 2, workloadOptions: { reads: 0.3 } },
  program: ({ listen, plan }) => ({
    command: [
      process.execPath,
      here("server.mjs"),
      listen,
      fs.existsSync(here("fixed")) ? "sound" : "lossy",
      plan.place === "processes" ? here("serving") : "none",
    ],
  }),
  ports: [8612],
  clients: { set: (node) => ({ add: (n) => call(node, "POST", n), read: () => call(node, "GET", "") }) },
});

/** Blocks its thread for as long as the file `hold` exists. */
const slow = {
  name: "slow",
  check() {
    fs.writeFileSync(here("checking"), "");
    while (fs.existsSync(here("hold"))) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    return { checker: "slow", validity: "valid", reason: "", checked: 1, anomalies: [] };
  },
};

export default { systems: [bag], checkers: [slow] };
