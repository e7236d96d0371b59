/** The controller of kube-controller.mjs on Kubernetes. Clients create owners, and ask the controller which it knows. */
import assert from "node:assert";
import { defineSystem, defineWorkload, etcd, uniqueId, z } from "faultline";
import { apiserver, type List, Lists, MAPS } from "./kube-apiserver.ts";

let mostKnown = 0;

const owners = defineWorkload({
  name: "owners",
  operations: ({ read, write }) => ({
    create: write({
      args: { name: uniqueId },
      run: async ({ http }, { name }) =>
        void (await http.post(MAPS, { metadata: { name, labels: { owner: "" } } })),
    }),
    known: read({
      async run({ http, services }) {
        const [before, known] = [mostKnown, await http.get<number>(`${services.controller?.url}/known`)];
        assert(known >= before, `the controller went back in time, from ${before} owners to ${known}`);
        mostKnown = Math.max(mostKnown, known);
      },
    }),
  }),
  final: {
    read: async ({ http }) => (await http.get<List>(MAPS)).items.map(({ metadata }) => metadata.name),
    check: (names, { create }) => {
      const alone = create.acknowledged.find(({ args }) => !names.includes(`${args.name}-child`));
      return alone === undefined || `${alone.args.name} has no child`;
    },
  },
});

export default defineSystem({
  name: "operator",
  options: z.object({ lists: Lists, bug: z.boolean().default(false) }),
  defaults: { place: "simulated", duration: 5, rate: 6 },
  entry: "api",
  services: {
    store: etcd({}),
    api: apiserver,
    controller: {
      ports: [8080],
      program: ({ services, options, listen, directory }) => ({
        command: ["node", "kube-controller.mjs"],
        env: { SETTINGS: JSON.stringify({ ...services.api, ...options, listen, directory }) },
      }),
    },
  },
  workloads: [owners],
});
