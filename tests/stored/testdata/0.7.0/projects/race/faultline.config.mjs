import { fileURLToPath } from "node:url";
import { defineSystem } from "faultline";

const tally = defineSystem({
  name: "tally",
  defaults: { place: "simulated", nodes: 1, workload: "counter", faults: [] },
  program: () => ({ command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))] }),
  ports: [8080],
  clients: { counter: ({ http }) => ({ add: (amount) => http.post(`/${amount}`), read: () => http.get("/") }) },
});

export default { systems: [tally] };
