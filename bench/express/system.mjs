/** An express service and a client that uses `fetch`. The definition imports nothing of Faultline, so any build runs it. */
import { fileURLToPath } from "node:url";

export default {
  name: "express",
  defaults: { place: "simulated", nodes: 3, workload: "unique-ids", rate: 50, duration: 15 },
  program: () => ({ command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))] }),
  ports: [8080],
  clients: {
    "unique-ids": ({ address, timeoutMs }) => ({
      async generate() {
        const response = await fetch(`http://${address}:8080/orders`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ item: "book", count: 1 }),
          signal: AbortSignal.timeout(timeoutMs),
        });
        if (!response.ok) throw new Error(await response.text());
        return (await response.json()).id;
      },
    }),
  },
};
