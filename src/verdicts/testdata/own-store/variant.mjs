// The store with only a program and a client, and with other ways to treat clients.
import { fileURLToPath } from "node:url";
import { defineSystem, z } from "faultline";

export const variant = (fields) =>
  defineSystem({
    name: "variant",
    options: z.object({
      mistake: z.string().default("none"),
      followers: z.coerce.string().default("503"),
      reads: z.string().default("leader"),
      peerPort: z.number().default(4100),
    }),
    defaults: { place: "simulated", nodes: 3, duration: 4, rate: 10, seed: 1 },
    bootTimeoutMs: 10_000,
    ports: [4100],
    program: ({ name, nodes, options }) => ({
      command: ["node", fileURLToPath(new URL("project/server.mjs", import.meta.url))],
      env: {
        NODE_ID: name,
        PORT: 4100,
        PEERS: nodes.filter((node) => node.name !== name).map((node) => `${node.address}:${options.peerPort}`).join(","),
        MISTAKE: options.mistake,
        FOLLOWERS: options.followers,
        READS: options.reads,
      },
    }),
    clients: {
      register: ({ http }) => ({
        read: async (key) => (await http.get(`/kv/${key}`)).value,
        write: (key, value) => http.put(`/kv/${key}`, { value }),
      }),
    },
    ...fields,
  });

export default variant({});
