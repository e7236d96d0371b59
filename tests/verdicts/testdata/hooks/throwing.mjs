// Definitions in which one function throws. Its neighbours are there, and do as little as they can.
import { defineConfig, defineSystem, defineWorkload, spanFault } from "faultline";
import { register, store } from "./store.mjs";

const nothing = async () => null;
const listed = ({ nodes, addressOf }) => nodes.map((id) => ({ id, address: addressOf(id), learner: false }));

/** For each group of functions, the others that one of them needs. */
const NEIGHBOURS = {
  "admin.add": { admin: { remove: nothing } },
  "admin.members": {
    leads: async ({ node }) => node === "n1",
    admin: {
      members: {
        list: async (context) => listed(context),
        add: async () => "new",
        promote: nothing,
        remove: nothing,
        transferLeader: nothing,
      },
    },
  },
  "admin.quota": {
    leads: async ({ node }) => node === "n1",
    admin: { quota: { limit: async () => ({}), clear: async () => true } },
  },
  // An explainer is called only after a violation, which this client's invented value is.
  explain: { clients: { register: (context) => ({ ...register(context), read: async () => 999_999 }) } },
  disconnect: { connect: () => ({}) },
  protocol: { quorum: "all", protocol: { name: "raft" } },
};

function withField(object, [field, ...rest], value) {
  return { ...object, [field]: rest.length === 0 ? value : withField(object?.[field], rest, value) };
}

function workloadWith(path, fail) {
  const operations = (fields) => ({ read, write }) => ({
    put: write({ args: { value: fields.args ?? 1 }, run: ({ http }) => http.put("/put/k/1") }),
    get: read({ run: fields.run ?? (({ http }) => http.get("/get/k")), invariant: fields.invariant ?? (() => true) }),
  });
  const [field] = path;
  const own = {
    final: { read: ({ http }) => http.get("/get/k"), check: () => true },
    model: { init: 0, step: { put: (state) => ({ state }) } },
  };
  const usual = { name: "own", operations: operations({}), ...(field in own && { [field]: own[field] }) };
  if (field === "close") return defineWorkload({ ...usual, connect: () => ({ close: fail }) });
  return defineWorkload(
    field === "operation" ? { ...usual, operations: operations({ [path[1]]: fail }) } : withField(usual, path, fail),
  );
}

function faultWith([field], fail) {
  let starts = 0;
  const heal = async () => ({ evidence: {}, hits: 1 });
  // Its first start succeeds, so that the run is not merely vacuous.
  const begin = async () => (field === "begin" && starts++ > 0 ? fail() : { evidence: {}, heal: field === "heal" ? async () => fail() : heal });
  const spec = { name: "own", summary: "", needs: [], colour: "red", draw: () => ({}), [field]: fail, begin };
  return spanFault(spec);
}

export function throwing(hook, Kind) {
  const fail = () => {
    throw new Kind("planted");
  };
  const [owner, ...path] = hook.split(".");
  const config = (fields, more) => defineConfig({ systems: [defineSystem({ ...store, ...fields })], ...more });
  if (owner === "workload") return config({ workloads: [workloadWith(path, fail)] });
  if (owner === "fault") return config({}, { faults: [faultWith(path, fail)] });
  if (owner === "checker") return config({}, { checkers: [{ name: "own", check: fail, [path[0]]: fail }] });
  if (owner === "client") return config({ clients: { register: (context) => ({ ...register(context), [path[0]]: fail }) } });
  if (owner === "services") {
    const { program, ports, quorum: _, ...rest } = store;
    const defaults = { ...store.defaults, nodes: undefined };
    const system = withField({ ...rest, defaults, services: { db: { program, ports } } }, hook.split("."), fail);
    return defineConfig({ systems: [defineSystem(system)] });
  }
  const [, neighbours] = Object.entries(NEIGHBOURS).find(([group]) => hook.startsWith(group)) ?? [];
  return config(withField(neighbours, hook.split("."), fail));
}
