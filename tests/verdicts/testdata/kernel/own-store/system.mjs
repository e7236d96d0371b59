import { defineSystem, defineWorkload } from "faultline";

const get = { run: ({ http }) => http.get("/"), invariant: { "it sees its own": (seen) => seen === "settings.json,hello" } };
export default defineSystem({
  name: "own",
  services: { api: { ports: [8080], program: () => ({ command: ["node", "server.cjs"] }) } },
  workloads: [defineWorkload({ name: "gets", operations: ({ read }) => ({ get: read(get) }) })],
});
