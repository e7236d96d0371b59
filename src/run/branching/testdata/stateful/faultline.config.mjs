import { rm } from "node:fs/promises";
import { defineSystem, defineWorkload, effects } from "faultline";

const steps = defineWorkload({
  name: "steps",
  operations: ({ write }) => ({
    step: write({ run: ({ http }) => http.post("/step") }),
    edit: write({ run: ({ http }) => http.post("/edit") }),
    tidy: write({ run: () => rm("no-such-notes.txt", { force: true }) }),
  }),
});

const stateful = defineSystem({
  name: "stateful",
  defaults: { place: "simulated" },
  // A node that depends on another is started by the tester, whose changes of files are no client's.
  services: {
    mail: effects(),
    api: { ports: [8080], dependsOn: ["mail"], program: () => ({ command: ["/usr/bin/python3", "-S", "./server.py"] }) },
  },
  workloads: [steps],
});

export default { systems: [stateful] };
