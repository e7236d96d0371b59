import { defineSystem } from "faultline";

export default defineSystem({
  name: "solo",
  defaults: { place: "processes", nodes: 1 },
  journal: "raft",
  bugs: [
    { name: "acknowledges-early", summary: "an entry counts before it is saved" },
    { name: "writes-no-journal", summary: "the node ignores FAULTLINE_JOURNAL" },
  ],
  ports: [7171],
  program: ({ listen, plan }) => ({
    command: ["node", `${import.meta.dirname}/store.mjs`],
    env: { HOST: listen, BUG: plan.bug },
  }),
  clients: {
    register: ({ http }) => ({
      write: (key, value) => http.put(`/${key}`, { value }),
      read: async (key) => (await http.get(`/${key}`)).value,
    }),
  },
});
