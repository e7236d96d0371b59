// The gallery's Kubernetes on three nodes of the Raft KV.
import { defineSystem, defineWorkload, etcd, uniqueId } from "faultline";
import { apiserver, MAPS } from "./kube-apiserver.ts";
import kubernetes from "./kubernetes.ts";

const store = etcd({ replicas: 3 });

function withBug(standIn) {
  const envOf = ({ bug }) => (bug ? { FAULTLINE_EXPERIMENT: JSON.stringify({ bug, raftkv: {} }) } : {});
  return { ...standIn, program: (node) => ({ ...standIn.program(node), env: envOf(node.plan) }) };
}

const objects = defineWorkload({
  name: "objects",
  operations: ({ write }) => ({
    create: write({ args: { name: uniqueId }, run: async ({ http }, metadata) => void (await http.post(MAPS, { metadata })) }),
  }),
  final: {
    withinMs: 10_000,
    // An informer begins with this list, which the API server makes from the events of its own watch.
    read: async ({ http }) => (await http.get(`${MAPS}?resourceVersion=0`)).items.map(({ metadata }) => metadata.name),
    check(names, { create }) {
      const missed = create.acknowledged.find(({ args }) => !names.includes(args.name));
      return missed === undefined || `the list misses ${missed.args.name}`;
    },
  },
});

export default defineSystem({
  ...kubernetes,
  bugs: [{ name: "watch-skips-compacted", summary: "a watch resumes after a compaction without an error" }],
  // The Raft KV stands in for an etcd that is not named here.
  defaults: { ...kubernetes.defaults, linuxPrograms: ["api"] },
  services: { store: { ...store, simulatedAs: (options) => withBug(store.simulatedAs(options)) }, api: apiserver },
  workloads: [objects],
});
