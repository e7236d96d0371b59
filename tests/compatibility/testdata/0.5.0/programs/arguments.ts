/** The arguments that the library gained. */
import { assertScenario, defineSystem, parsePlan, scenarioFiles } from "faultline";

export const plan = parsePlan({
  script: [{ f: "write", key: "x", value: 1, on: "leader", times: 2 }, { fault: "pause", target: "leader", as: "old" }, { until: "new-leader" }, { heal: "old" }],
});

export const system = defineSystem({
  name: "store",
  build: ["npm", "run", "build"],
  durable: false,
  quorum: "all",
  protocol: {
    name: "raft",
    fields: { voteGranted: "ok", success: ["ok", "done"], leaderCommit: (message) => message.log?.commit },
    ignore: (message, route) => message.dryRun || route === "/gossip",
    membership: "dynamic",
  },
  ports: [8080],
  program: ({ name }) => ({ command: ["node", "server.js"], ports: [8081], aliases: [`kv-${name}`], startsAfter: [], hides: ["data"] }),
  ready: ({ http }) => http.get("/health"),
  leads: async ({ http }) => (await http.get<{ leads: boolean }>("/status")).leads,
  clients: {
    watch: ({ http }) => ({
      hasRevisions: true,
      write: (key, value) => http.put(`/${key}`, { value }),
      async *watch(key, { lines, after, confirm, signal }) {
        confirm();
        for await (const line of lines(`/${key}?after=${after}`)) if (!signal.aborted) yield { value: Number(line), cursor: line };
      },
    }),
  },
});

export async function assertAll(path: string): Promise<string[]> {
  for (const file of scenarioFiles(path)) await assertScenario(file, { settings: { seed: 2 }, trials: 20, store: "asserted" });
  return scenarioFiles(path);
}
