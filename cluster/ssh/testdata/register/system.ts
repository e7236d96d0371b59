/** Registers in the memory of n1, to which the other nodes forward. */
import { fileURLToPath } from "node:url";
import { type ClientContext, defineSystem, z } from "faultline";

const SERVER = fileURLToPath(new URL("server.mjs", import.meta.url));

async function call({ address, timeoutMs }: ClientContext, path: string): Promise<number | null> {
  const response = await fetch(`http://${address}:8474/${path}`, { signal: AbortSignal.timeout(timeoutMs) });
  return (await response.json()) as number | null;
}

export default defineSystem({
  name: "registers",
  options: z.object({ takeOver: z.boolean().default(false), version: z.string().default("1") }),
  defaults: { workload: "register", faults: [], concurrency: 3, rate: 30, timeout: 2, duration: 3 },
  program: ({ nodes: [leader], address, options }) => ({
    user: "nobody",
    files: { "settings.json": JSON.stringify({ leader: leader.address, address, ...options }) },
    command: [process.execPath, SERVER, options.version],
  }),
  ports: [8474],
  clients: {
    register: (node) => ({
      read: (key) => call(node, key),
      write: (key, value) => call(node, `${key}/${value}`),
    }),
  },
});
