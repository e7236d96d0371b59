/** A service on etcd, with three mistakes to find. docs/guides/dependencies.md says how. */
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, defineWorkload, effects, etcd, uniqueId, z } from "faultline";

const billing = defineWorkload({
  name: "billing",
  operations: ({ write }) => ({
    enable: write({
      args: { flag: uniqueId },
      run: async ({ http }, { flag }) => void (await http.put(`/flags/${flag}`)),
    }),
  }),
  final: {
    async read({ http, services, effects }) {
      const replicas = [];
      for (const { name, address } of services.api?.nodes ?? [])
        replicas.push({ name, flags: await http.get<string[]>(`http://${address}:8080/flags`) });
      const invoices = (await effects<{ number: number }>("mail")).map(({ body }) => body.number);
      // Invoices are sent for ever, and a state that keeps changing never counts as settled.
      const duplicate = invoices.find((number, i) => invoices.indexOf(number) < i) ?? null;
      return { registered: await http.get<string[]>("/replicas"), duplicate, replicas };
    },
    check: {
      "every replica is registered": ({ replicas, registered }) =>
        none(
          replicas.filter(({ name }) => !registered.includes(name)).map(({ name }) => `${name} is missing`),
        ),
      "every replica has every flag": ({ replicas }, { enable }) =>
        none(
          replicas.flatMap(({ name, flags }) =>
            enable.acknowledged
              .filter(({ args }) => !flags.includes(String(args.flag)))
              .map(({ args }) => `${name} lacks flag ${args.flag}`),
          ),
        ),
      "no invoice is sent twice": ({ duplicate }) => duplicate === null || `invoice ${duplicate}`,
    },
    withinMs: 15_000,
  },
});

/** Holds if there is no violation, and else names the first. */
function none(violations: readonly string[]): true | string {
  return violations[0] ?? true;
}

export default defineConfig({
  systems: [
    defineSystem({
      name: "billing",
      options: z.object({ bug: z.enum(["none", "watch", "lock", "registration"]).default("none") }),
      defaults: { rate: 5 },
      services: {
        etcd: etcd({ replicas: 3, electionMs: 500 }),
        mail: effects(),
        api: {
          replicas: 2,
          ports: [8080],
          program: ({ name, listen, services, options }) => ({
            command: ["node", fileURLToPath(new URL("service.mjs", import.meta.url))],
            env: {
              NAME: name,
              HOST: listen,
              ETCD: services.etcd.urls.join(","),
              MAIL: services.mail.url,
              BUG: options.bug,
            },
          }),
        },
      },
      workloads: [billing],
    }),
  ],
});
