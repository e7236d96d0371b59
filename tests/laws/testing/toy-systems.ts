/** Small systems that together take every fault of the simulator which the Raft KV does not take. */
import { z } from "zod";
import type { AdminOperations, NodeContext } from "../../../cluster/services/program.ts";
import { projectOf } from "../../../src/project/config.ts";
import { defineSystem } from "../../../systems/define.ts";

const RELAY = `require("node:http").createServer(async (request, response) => {
  request.resume();
  if (process.argv[2]) await fetch(process.argv[2], { method: "POST", body: "b" }).then((reply) => reply.text(), () => {});
  response.writeHead(request.method === "GET" ? 404 : 200).end();
}).listen(8080);`;
const relay = (...args: string[]) => ({
  files: { "relay.cjs": RELAY },
  command: ["node", "relay.cjs", ...args],
});
const service = defineSystem({
  name: "relay",
  services: {
    back: { ports: [8080], program: () => relay() },
    api: { ports: [8080], program: ({ services }) => relay(services.back.url) },
  },
  clients: {
    register: ({ http }) => ({
      read: (key) => http.get(`/${key}`, { results: { 404: null } }),
      write: (key, value) => http.put(`/${key}`, value),
    }),
  },
});

const Options = z.object({ version: z.string().default("old"), isLimited: z.boolean().default(false) });
type Options = z.infer<typeof Options>;

/** The options with which each node of the idle store was last started. */
export const launched = new Map<string, Options>();

/** A store of Linux programs that do nothing. Every request of an operator succeeds, and every running node may lead. */
const idle = {
  options: Options,
  ports: [],
  logs: { events: { "snapshot-received": /never logged/ } },
  program({ name, options }: NodeContext<Options>) {
    launched.set(name, options);
    return { command: ["sleep", "1000000"], env: { OPTIONS: JSON.stringify(options) } };
  },
  ready: async () => {},
  leads: async () => 1,
  versions: {},
  admin: {
    compact: async (_context, _keep) => ({ revision: 1 }),
    // A function with one parameter would replace the built-in fault.
    defragment: async (_context: unknown, _unused?: unknown) => null,
    rebuild: async () => {},
    quota: { limit: async () => ({ isLimited: true }), clear: async () => true },
    progress: async () => ({ committed: 1, applied: 1 }),
    members: {
      list: async ({ nodes, addressOf }) =>
        nodes.map((id) => ({ id, address: addressOf(id), learner: false })),
      add: async (_context, address) => address,
      promote: async () => {},
      remove: async () => {},
      transferLeader: async () => {},
    },
    backup: {
      save: (_context, file) => ["touch", file],
      restore: ({ directory }) => ["mkdir", "-p", directory],
    },
  } satisfies AdminOperations<Options> & { rebuild(): Promise<void> },
};
const register = () => ({ read: async () => null, write: async () => {} });

export const project = projectOf(
  {
    systems: [
      service,
      defineSystem({ name: "idle", ...idle, clients: { register } }),
      defineSystem({
        name: "dependent",
        services: { store: idle, api: { ports: [8080], program: () => relay() } },
        clients: { register },
      }),
    ],
  },
  "config",
);

export const RELAYS = { system: "relay", place: "simulated", workload: "register" };
export const IDLE_STORE = { ...RELAYS, system: "idle", nodes: 3, upgrade: { to: "new" } };
export const DEPENDENT = { ...RELAYS, system: "dependent", linuxPrograms: ["store"] };
