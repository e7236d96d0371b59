// Three correct stores that are not one Raft group. The head of each program in src/ says how its store works.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem } from "faultline";

const program = (file, { id, nodes }) => ({
  command: ["node", fileURLToPath(new URL(`src/${file}`, import.meta.url))],
  env: { ID: id, HOSTS: nodes.map(({ address }) => address).join() },
});
const send = async (http, name, body) => (await http.post(`/${name}`, body, { fail: [503] })).value;

const register = ({ http }) => ({
  read: (key) => send(http, "read", { key }),
  write: (key, value) => send(http, "write", { key, value }),
  delete: (key) => send(http, "delete", { key }),
});
const casRegister = ({ http }) => ({
  ...register({ http }),
  cas: (key, expected, value) => send(http, "cas", { key, expected, value }),
});
const set = ({ http }) => ({
  add: (element) => send(http, "write", { key: `set/${element}`, value: element }),
  delete: (element) => send(http, "delete", { key: `set/${element}` }),
  read: () => send(http, "scan", { prefix: "set/" }),
});
const counter = ({ http }) => ({
  add: (amount, id) => send(http, "add", { key: "counter", amount, id }),
  read: async () => (await send(http, "read", { key: "counter" })) ?? 0,
});
const bank = ({ http }) => ({
  setup: (accounts, balance) =>
    send(http, "cas", { key: "bank", expected: null, value: Object.fromEntries(accounts.map((name) => [name, balance])) }),
  transfer: (from, to, amount) => send(http, "transfer", { key: "bank", from, to, amount }),
  read: () => send(http, "read", { key: "bank" }),
});
const lock = ({ http }) => {
  let token;
  return {
    leaseMs: 5000,
    acquire: async () => (token = await send(http, "acquire", {})),
    renew: () => send(http, "renew", { token }),
    release: () => send(http, "release", { token }),
  };
};

const leaderless = defineSystem({
  name: "leaderless",
  defaults: { place: "simulated", nodes: 3 },
  ports: [4100],
  program: (node) => program("leaderless.mjs", node),
  quorum: "majority",
  clients: { register, set },
  workloadDefaults: (workload) => (workload === "set" ? { consistency: "regular" } : {}),
  admin: { repair: ({ http }) => http.post("/repair", {}, { fail: [503] }) },
});

const sharded = defineSystem({
  name: "sharded",
  defaults: { place: "simulated", nodes: 3 },
  ports: [4100],
  program: (node) => program("sharded.mjs", node),
  quorum: "all",
  clients: { register: casRegister, set, counter, bank },
  workloadDefaults: (workload) => (workload === "set" ? { consistency: "regular" } : {}),
  admin: {
    moveShard: ({ http, nodes, random, value }) =>
      http.post("/move", value ?? { shard: random.below(4), to: 1 + random.below(nodes.length) }, { fail: [503] }),
  },
});

const controlled = defineSystem({
  name: "controlled",
  defaults: { place: "simulated", nodes: 4 },
  ports: [4100],
  program: (node) => program(node.id === 1 ? "controller.mjs" : "replica.mjs", node),
  clients: { register: casRegister, counter, lock },
});

export default defineConfig({ systems: [leaderless, sharded, controlled] });
