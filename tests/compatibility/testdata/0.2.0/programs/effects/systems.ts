/** Systems for the workloads `jobs`, `outbox` and `leader`, each with planted bugs: `--set bug=no-key`. */
import { fileURLToPath } from "node:url";
import { defineSystem, effects, z } from "faultline";

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const options = z.object({ bug: z.string().default("") });
const defaults = { place: "simulated", duration: 8, rate: 5, faultInterval: 1 } as const;

export const mailer = defineSystem({
  name: "mailer",
  options,
  defaults: { ...defaults, faults: ["kill", "power"] },
  services: {
    mail: effects({ idempotency: true }),
    app: {
      ports: [8080],
      image: { copy: { "/app.mjs": file("app.mjs") }, entrypoint: [], workdir: "/data" },
      program: ({ backend, listen, options, services }) => ({
        command: ["node", backend === "docker" ? "/app.mjs" : file("app.mjs")],
        env: { BUG: options.bug, LISTEN: listen, MAIL: services.mail.url },
      }),
    },
  },
  clients: {
    jobs: ({ http }) => ({ submit: (id) => http.post("/", { id }) }),
    outbox: ({ http }) => ({ write: (id) => http.post("/", { id }), read: () => http.get("/") }),
  },
});

export const cron = defineSystem({
  name: "cron",
  options,
  defaults: { ...defaults, workload: "leader", faults: ["pause"] },
  services: {
    mail: effects(),
    leases: {
      ports: [8081],
      program: ({ listen }) => ({
        command: ["node", file("election.mjs"), "server"],
        env: { LISTEN: listen },
      }),
    },
    worker: {
      replicas: 2,
      program: ({ options, services }) => ({
        command: ["node", file("election.mjs")],
        env: { BUG: options.bug, LEASES: services.leases.url, MAIL: services.mail.url },
      }),
    },
  },
});
