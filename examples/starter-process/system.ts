/** An HTTP server that keeps a set in a file, run as a real process. Replace it with your system. */
import { fileURLToPath } from "node:url";
import { type ClientContext, defineSystem, z } from "faultline";

const SERVER = fileURLToPath(new URL("server.mjs", import.meta.url));
const PORT = 8470;

/** One request, sent once: a retry would turn one operation into two. */
async function call({ address, timeoutMs }: ClientContext, method: string, path: string): Promise<unknown> {
  const response = await fetch(`http://${address}:${PORT}/${path}`, {
    method,
    signal: AbortSignal.timeout(timeoutMs),
  });
  return response.json();
}

export default defineSystem({
  name: "notes",
  summary: "an HTTP server that keeps a set in a file",
  options: z.object({ bug: z.boolean().default(false) }),
  defaults: { nodes: 1, workload: "set", faults: ["kill", "pause"], duration: 8, faultInterval: 1 },

  // Every node has an address and a directory of its own; `nodes` lists its peers.
  program: ({ listen, options }) => ({
    command: [process.execPath, SERVER, listen, PORT, ...(options.bug ? ["--lazy"] : [])],
  }),
  ports: [PORT],

  // A set client gets you the set workload and its checker. If `add` throws, its outcome counts as unknown.
  clients: {
    set: (node) => ({
      add: (element) => call(node, "POST", `${element}`),
      read: async () => (await call(node, "GET", "")) as number[],
    }),
  },
});
