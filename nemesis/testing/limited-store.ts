/** A Node program for any backend, which stores texts on its first node, and measures its links and its CPU. */
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import type { Stage } from "../../core/place.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { projectOf } from "../../src/project/config.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem } from "../../systems/define.ts";
import type { RegisterClient } from "../../workloads/clients.ts";
import type { SystemConnection } from "../../workloads/connection.ts";

const SERVER = `
import http from "node:http";
import net from "node:net";
const [listen, first] = process.argv.slice(2);
const { BUG } = process.env;
const values = new Map();

net.createServer((socket) => {
  const flood = () => { while (socket.write(Buffer.alloc(65536))); };
  socket.on("drain", flood).on("error", () => {});
  flood();
}).listen(8001, listen);

const measures = {
  // Bytes per second that two connections get from the first node together.
  async link(ms) {
    let bytes = 0;
    const began = performance.now();
    const sockets = [1, 2].map(() => net.connect(8001, first).on("data", (data) => (bytes += data.length)));
    await new Promise((resolve) => setTimeout(resolve, ms));
    for (const socket of sockets) socket.resetAndDestroy();
    return (1000 * bytes) / (performance.now() - began);
  },
  // The share of a core that a busy loop gets.
  cpu(ms) {
    const [began, before] = [performance.now(), process.cpuUsage()];
    while (performance.now() < began + ms);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000 / (performance.now() - began);
  },
};

http.createServer(async (request, response) => {
  response.setHeader("content-type", "application/json");
  const key = request.url.slice(1);
  const [measure, ms] = key.split("-");
  let body = "";
  for await (const chunk of request) body += chunk;
  if (measure in measures) return response.end(JSON.stringify({ value: await measures[measure](Number(ms)) }));
  if (process.env.ROLE !== "first") return response.writeHead(503).end('"not the leader"');
  if (request.method === "PUT") {
    const { value } = JSON.parse(body);
    values.set(key, BUG === "torn-page" ? value.replace(/^(.{4096})./, "$1.") : value);
    if (BUG === "evicts" && values.size > 30) values.delete(values.keys().next().value);
  }
  response.end(JSON.stringify({ value: values.get(key) ?? null }));
}).listen(8000, listen);
`;

const limitedStore = defineSystem({
  name: "limited",
  defaults: { place: "simulated", nodes: 2, concurrency: 2, duration: 2, rate: 20, faults: [] },
  bugs: [
    { name: "torn-page", summary: "damages the first byte of a value's second page" },
    { name: "evicts", summary: "keeps only the newest 30 keys" },
  ],
  image: {},
  program: ({ name, listen, nodes, plan }) => ({
    files: { "server.mjs": SERVER },
    command: ["node", "server.mjs", listen, nodes[0]?.address ?? ""],
    env: { BUG: plan.bug, ROLE: name === "n1" ? "first" : "other" },
  }),
  ports: [8000],
  clients: {
    register: ({ http }) => {
      const readText = async (key: string): Promise<string | null> =>
        (await http.get<{ value: string | null }>(`/${key}`)).value;
      return {
        readText,
        read: (key) => readText(key).then((text) => (text === null ? null : Number(text))),
        write: (key, value) => http.put(`/${key}`, { value: String(value) }, { fail: [503] }),
      };
    },
  },
});

export const project = projectOf({ systems: [limitedStore] }, "config");

export interface Measurement {
  readonly fault: "bandwidth" | "cpu-slow";
  readonly limit: Json;
  readonly seconds: number;
  /** Whether the node is killed and started again under the fault, before it measures. */
  readonly restarts?: boolean;
}

interface Measured {
  readonly got: number;
  readonly hits: number;
  readonly omitted: string[];
  /** The CPU limits that the backend has read back. */
  readonly enforced: Json | undefined;
}

/** Boots one cluster. Resolves to what n2 got under each fault, in bytes per second or in cores, and to the fault's hits. */
export async function measure(place: string, wanted: readonly Measurement[]): Promise<Measured[]> {
  const plan = resolve(
    { place, timeout: 60, faults: [...new Set(wanted.map(({ fault }) => fault))] },
    project,
  );
  const test = assemble(plan, project);
  const results: Measured[] = [];
  const work = async ({ cluster, runtime }: Stage<unknown>): Promise<void> => {
    await cluster.ready(cluster.nodes);
    for (const { fault, limit, seconds, restarts } of wanted) {
      const injector = test.faults.find(({ name }) => name === fault)?.open(cluster, runtime);
      await injector?.invoke(`start-${fault}`, { target: "n2", limit });
      if (restarts) {
        await cluster.can.processes?.kill("n2");
        await cluster.can.processes?.start("n2");
        await cluster.ready(["n2"]);
      }
      const connection = cluster.api("n2") as SystemConnection<RegisterClient>;
      const outcome = await connection.read((client) =>
        client.read(`${fault === "bandwidth" ? "link" : "cpu"}-${1_000 * seconds}`),
      );
      connection.close();
      if (outcome.type !== "ok") throw new Error(outcome.error);
      const { limited, throttled, enforced } = fields((await injector?.heal()) ?? null);
      results.push({
        got: Number(outcome.value),
        enforced,
        hits: Number(limited ?? throttled ?? 0),
        omitted: (stage.observed().omissions?.notTried ?? []).flatMap(({ what, isRequired }) =>
          isRequired ? what : [],
        ),
      });
    }
  };
  const stage = await test.place.boot(plan, { messages: false }, new Set(["links", "packets", "cpus"]));
  try {
    const stuck = await stage.drive(work(stage), 600 * SECOND);
    if (stuck !== undefined) throw new Error(stuck);
    return results;
  } finally {
    await stage.close(false);
  }
}
