// A correct Raft store in Go, with several goroutines in each node. Build it with `go build -o server`.
import { fileURLToPath } from "node:url";
import { defineConfig, defineSystem, z } from "faultline";

const store = defineSystem({
  name: "go-store",
  options: z.object({ snapshotEvery: z.number().default(100) }),
  defaults: { place: "simulated", nodes: 3 },
  install: "go build -o server",
  program: ({ id, nodes, options }) => ({
    command: [fileURLToPath(new URL("server", import.meta.url)), id, options.snapshotEvery, ...nodes.map(({ address }) => address)],
  }),
  ports: [4100, 4200],
  quorum: "majority",
  syncsDirectories: true,
  logs: {
    expectedExit: /giving up: /,
    events: {
      "become-leader": /is the leader/,
      "snapshot-taken": /took a snapshot/,
      "snapshot-restored": /installed the leader's snapshot/,
    },
  },
  leads: ({ http }) => http.get("/leads"),
  admin: {
    snapshot: ({ http }) => http.post("/snapshot", {}),
    async state({ http }) {
      const { Index, Digest, Values } = await http.get("/state");
      return { position: Index, parts: { values: Values, digest: Digest } };
    },
  },
  clients: {
    register: ({ http }) => ({
      read: (key) => http.post("/read", { key }, { fail: [503] }),
      write: (key, value) => http.post("/write", { key, value }, { fail: [503] }),
    }),
  },
});

export default defineConfig({ systems: [store] });
