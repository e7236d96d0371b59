// One store in many styles. Its options choose a style, and its systems differ in their layout and in what they declare.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, z } from "faultline";

const options = z.object({
  followers: z.enum(["refuse", "redirect", "forward"]).default("refuse"),
  messages: z.enum(["rpc", "one-way"]).default("rpc"),
  electionMs: z.number().default(1000),
  snapshotEvery: z.number().default(500),
});
const env = (style) => ({
  FOLLOWERS: style.followers,
  MESSAGES: style.messages,
  ELECTION_MS: style.electionMs,
  SNAPSHOT_EVERY: style.snapshotEvery,
});
const clients = (settings) => ({
  register: ({ http }) => ({
    read: async (key) => (await http.get(`/kv/${key}`, settings)).value,
    write: (key, value) => http.put(`/kv/${key}`, { value }, settings),
  }),
});
const fetching = ({ address }) => {
  const send = async (key, request) => {
    const response = await fetch(`http://${address}:4100/kv/${key}`, request);
    if (!response.ok) throw new Error(`status ${response.status}`);
    return (await response.json()).value;
  };
  return { read: (key) => send(key), write: (key, value) => send(key, { method: "PUT", body: JSON.stringify({ value }) }) };
};
const program = ({ id, nodes, options }) => ({
  command: ["node", fileURLToPath(new URL("src/server.mjs", import.meta.url))],
  env: { ID: id, HOSTS: nodes.map(({ address }) => address).join(), ...env(options) },
});
const compose = (options) => ({ file: new URL("compose.yaml", import.meta.url), env: env(options) });
const ready = ({ http }) => http.get("/status");
const admin = {
  snapshot: ({ http }) => http.post("/snapshot"),
  transfer: ({ http }, to) => http.post(`/transfer/${to.id}`),
  remove: ({ http }, node) => http.delete(`/members/${node.id}`),
  add: ({ http }, node) => http.put(`/members/${node.id}`),
};

const common = { options, bootTimeoutMs: 30_000, defaults: { place: "simulated", nodes: 3 }, clients: clients({ fail: [503] }) };
const plain = { ...common, program, ports: [4100, 4200] };
const programs = { ...plain, quorum: "majority" };
const systems = {
  bare: { ...plain, clients: clients({}) },
  plain,
  probed: { ...plain, ready },
  logged: { ...plain, logs: { events: { "become-leader": /is the leader/ } } },
  memory: { ...plain, durable: false },
  programs,
  compose: { ...common, compose, ready, quorum: "majority" },
  fetching: { ...programs, clients: { register: fetching } },
  raft: { ...programs, protocol: "raft" },
  operated: { ...programs, admin },
  "operated-raft": { ...programs, admin, protocol: "raft" },
};
export default defineConfig({ systems: Object.entries(systems).map(([name, system]) => defineSystem({ name, ...system })) });
