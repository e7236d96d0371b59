import { defineSystem, defineWorkload } from "faultline";

// A short slice keeps its whole string alive, so only the heap itself shows what these results cost.
const run = () => "a".repeat(10_000_000).slice(0, 99);

export default defineSystem({
  name: "downloads",
  services: { api: { ports: [8080], program: () => ({ command: ["node", "replies-api.mjs"] }) } },
  workloads: [defineWorkload({ name: "slices", operations: ({ read }) => ({ get: read({ run }) }) })],
});
