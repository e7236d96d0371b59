import { defineSystem, defineWorkload } from "faultline";

export default defineSystem({
  name: "addon",
  services: { api: { ports: [8080], program: () => ({ command: ["node", "server.cjs"] }) } },
  workloads: [defineWorkload({ name: "gets", operations: ({ read }) => ({ get: read({ run: ({ http }) => http.get("/") }) }) })],
});
