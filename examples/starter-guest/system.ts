/** A cluster of Node programs, run in the deterministic simulator or, with `--place processes`, for real. */
import { fileURLToPath } from "node:url";
import { type ClientContext, defineSystem, z } from "faultline";

const SERVER = fileURLToPath(new URL("server.mjs", import.meta.url));
const PORT = 8480;

/** One request, sent once: a retry would turn one operation into two. In the simulator, `fetch` is simulated too. */
async function call(
  { address, timeoutMs }: ClientContext,
  method: string,
  argument: unknown,
): Promise<unknown> {
  const response = await fetch(`http://${address}:${PORT}/${method}`, {
    method: "POST",
    body: JSON.stringify(argument),
    signal: AbortSignal.timeout(timeoutMs),
  });
  const result = await response.json();
  if (!response.ok) throw new Error(String(result));
  return result;
}

export default defineSystem({
  name: "quorum",
  summary: "a register replicated by majorities, in a Node program",
  options: z.object({ bug: z.boolean().default(false) }),
  defaults: {
    place: "simulated",
    nodes: 3,
    workload: "register",
    faults: ["power"],
    duration: 15,
    rate: 10,
    faultInterval: 1,
  },

  // Every node has an address and a working directory of its own.
  program: ({ address, listen, nodes, options }) => ({
    command: [
      "node",
      SERVER,
      address,
      nodes.map((node) => node.address).join(),
      ...(options.bug ? ["--no-fsync"] : []),
    ],
    env: { LISTEN: listen },
  }),
  ports: [PORT],
  quorum: "majority",

  // A register client gets you the register workload, its checker and its shrinking.
  clients: {
    register: (node) => ({
      read: async () => (await call(node, "read", null)) as number | null,
      write: (_key, value) => call(node, "write", value),
    }),
  },
});
