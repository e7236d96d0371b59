import { z } from "faultline";

export const register = ({ http }) => ({
  read: (key) => http.get(`/get/${key}`),
  write: (key, value) => http.put(`/put/${key}/${value}`),
});

/** The fields of a definition, to which a test adds its own. */
export const store = {
  name: "store",
  defaults: { place: "simulated", nodes: 2, duration: 1.5, rate: 5, faultInterval: 0.5, faults: [] },
  options: z.object({ mistake: z.string().default(""), version: z.string().default("1") }),
  ports: [7000],
  quorum: "all",
  program: ({ id, nodes, options }) => ({
    command: ["node", "store.cjs"],
    env: { ID: id, VERSION: options.version, MISTAKE: options.mistake, PRIMARY: `${nodes[0].address}:7000` },
  }),
  clients: { register },
};
