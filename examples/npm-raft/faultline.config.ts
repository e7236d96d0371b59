/** Two Raft libraries from npm. README.md says how to hunt their bugs. */
import { fileURLToPath } from "node:url";
import {
  type ClientContext,
  DefiniteError,
  defineConfig,
  defineSystem,
  type ProgramContext,
} from "faultline";

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const program = (main: string) => (node: ProgramContext) => ({
  command: [
    "node",
    file(main),
    node.address,
    node.listen,
    ...node.nodes.map(({ address }) => address).filter((address) => address !== node.address),
  ],
});

function post({ timeoutMs }: ClientContext, url: string, body: unknown = null): Promise<Response> {
  return fetch(url, { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(timeoutMs) });
}

async function result<T>(response: Response): Promise<T> {
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as T;
}

/** A follower refuses a command and names its leader. */
async function command(node: ClientContext, add: number | null): Promise<number[]> {
  const body = { id: crypto.randomUUID(), add };
  let response = await post(node, `http://${node.address}:9000/client`, body);
  const leader = response.status === 421 ? await response.text() : "";
  if (leader !== "") response = await post(node, `http://${leader}:9000/client`, body);
  if (response.status === 421) throw new DefiniteError("no leader");
  return result(response);
}

const liferaft = defineSystem({
  name: "liferaft",
  defaults: { place: "simulated", nodes: 3, workload: "set", rate: 5, timeout: 1, duration: 15 },
  program: program("liferaft.cjs"),
  ports: [9000],
  // The library does not store its term, so it is not meant to survive a restart.
  swarm: { faults: ["partition"], nodes: [3] },
  clients: { set: (node) => ({ add: (element) => command(node, element), read: () => command(node, null) }) },
});

const skiff = defineSystem({
  name: "skiff",
  defaults: {
    place: "simulated",
    nodes: 3,
    workload: "register",
    rate: 10,
    timeout: 1,
    duration: 20,
    // A leader resends at once what a follower refuses, which on a faster network costs the simulator minutes.
    network: { latencyMs: 10 },
    modules: { leveldown: file("journal.cjs") },
  },
  program: program("skiff.cjs"),
  ports: [8000, 9000],
  swarm: { faults: ["kill"], nodes: [3] },
  clients: {
    register: (node) => ({
      read: async (key) => result(await post(node, `http://${node.address}:8000/${key}`)),
      write: async (key, value) => result(await post(node, `http://${node.address}:8000/${key}/${value}`)),
    }),
  },
});

export default defineConfig({ systems: [liferaft, skiff] });
