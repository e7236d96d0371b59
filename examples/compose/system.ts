/**
 * Three nodes of etcd from a compose file: `faultline run --system ./system.ts` is valid. With `--set trio.local=true`
 * a node answers reads from its own copy, and a partition shows stale ones.
 */
import { type ClientContext, defineSystem, z } from "faultline";

const encode = (value: string | number): string => btoa(String(value));

/** One request to etcd's JSON gateway, sent once. */
async function call({ address, timeoutMs }: ClientContext, method: string, body: object): Promise<unknown> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(timeoutMs) };
  const response = await fetch(`http://${address}:2379/v3/kv/${method}`, request);
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

export default defineSystem({
  name: "trio",
  summary: "etcd from a compose file",
  options: z.object({ image: z.string().optional(), local: z.boolean().default(false) }),
  defaults: { nodes: 3, workload: "register", faults: ["partition", "kill"], duration: 15, faultInterval: 2 },
  compose: ({ image }) => ({ file: new URL("compose.yaml", import.meta.url), env: { ETCD_IMAGE: image } }),
  clients: {
    register: (node) => ({
      async read(key) {
        const found = await call(node, "range", { key: encode(key), serializable: node.options.local });
        const [entry] = (found as { kvs?: { value: string }[] }).kvs ?? [];
        return entry === undefined ? null : Number(atob(entry.value));
      },
      write: (key, value) => call(node, "put", { key: encode(key), value: encode(value) }),
    }),
  },
});
