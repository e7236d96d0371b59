/**
 * Two Raft libraries from Debian, unchanged, each under a small key-value server. README.md says how
 * to run them. Both servers take these requests, and respond with 503 only if a request has had no effect:
 *
 *   POST /kv/KEY, POST /kv/KEY/VALUE         reads or writes a key, through the log
 *   GET /status                              says whether the node leads
 *   GET /state                               gives the last applied entry, and a digest of all commands up to it
 *   POST /transfer/ID, /add/ID, /remove/ID   asks the leader to transfer its leadership, or to change the members
 *   POST /snapshot                           takes a snapshot, which only hashicorp/raft can do on request
 */
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, type Http, z } from "faultline";

type Context = { readonly http: Http };

const built = (server: string): string => fileURLToPath(new URL(`bin/${server}`, import.meta.url));
const entries = z.number().int().positive();

const about =
  (request: string) =>
  ({ http }: Context, { id }: { readonly id: number }) =>
    http.post(`/${request}/${id}`);

const admin = {
  transfer: about("transfer"),
  add: about("add"),
  remove: about("remove"),
  async state({ http }: Context) {
    const { position, digest } = await http.get<{ position: number; digest: number }>("/state");
    return { position, parts: { digest } };
  },
};

function register({ http }: Context) {
  const send = (command: string) =>
    http.post<{ value: string }>(`/kv/${command}`, undefined, { fail: [503] });
  return {
    async read(key: string) {
      const { value } = await send(key);
      return value === "" ? null : Number(value);
    },
    write: (key: string, value: number) => send(`${key}/${value}`),
  };
}

const common = {
  defaults: { place: "simulated", nodes: 3 },
  ports: [8100, 8200],
  quorum: "majority",
  leads: async ({ http }: Context) => (await http.get<{ leads: boolean }>("/status")).leads,
  clients: { register },
} as const;

const hashicorp = defineSystem({
  ...common,
  name: "hashicorp",
  summary: "a key-value server on hashicorp/raft",
  install: "apt-get install golang-go golang-github-hashicorp-raft-boltdb-dev",
  build: ["sh", "build.sh", "hashicorp"],
  // The defaults are the library's. A node checks once in each interval whether a snapshot is due.
  options: z.object({
    snapshotEntries: entries.default(8192),
    trailingEntries: entries.default(10_240),
    snapshotIntervalMs: z.number().int().min(5).default(120_000),
  }),
  program: ({ id, listen, directory, nodes, options }) => ({
    command: [
      built("hashicorp"),
      `-id=${id}`,
      `-listen=${listen}`,
      `-data=${directory}`,
      `-snapshot-entries=${options.snapshotEntries}`,
      `-trailing-entries=${options.trailingEntries}`,
      `-snapshot-interval=${options.snapshotIntervalMs}ms`,
      ...nodes.map(({ address }) => address),
    ],
  }),
  logs: {
    events: {
      "become-candidate": /entering candidate state/,
      "become-leader": /entering leader state/,
      "log-truncated": /clearing log suffix/,
      "snapshot-begun": /starting snapshot up to/,
      "snapshot-restored": /Installed remote snapshot/,
    },
  },
  admin: { ...admin, snapshot: ({ http }) => http.post("/snapshot") },
});

const libraft = defineSystem({
  ...common,
  name: "libraft",
  summary: "a key-value server on libraft, the Raft library of dqlite",
  install: "apt-get install gcc libc6-dev libraft-dev libuv1-dev",
  build: ["sh", "build.sh", "libraft"],
  // The defaults are the library's.
  options: z.object({ snapshotEntries: entries.default(1024), trailingEntries: entries.default(2048) }),
  program: ({ id, listen, directory, nodes, options }) => ({
    command: [
      built("libraft"),
      id,
      listen,
      directory,
      options.snapshotEntries,
      options.trailingEntries,
      ...nodes.map(({ address }) => address),
    ],
  }),
  logs: {
    events: {
      "become-candidate": /became candidate/,
      "become-leader": /became leader/,
      "log-truncated": /truncates its log/,
      "snapshot-begun": /began a snapshot/,
      "snapshot-sent": /sends a snapshot/,
      "snapshot-restored": /installed the leader's snapshot/,
    },
  },
  admin,
});

export default defineConfig({ systems: [hashicorp, libraft] });
