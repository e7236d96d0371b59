/** A load must give its checkers something to check on a correct store, also if the store is slow or compacts often. */
import { expect, it } from "vitest";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

const SLOW = { faults: [], concurrency: 20, network: { latencyMs: 50 }, disk: { syncMs: 30 } };

it.each([
  { ...SLOW, workload: "lock", rate: 20, duration: 6, workloadOptions: { patienceMs: 100 } },
  { ...SLOW, workload: "long-fork", rate: 100, duration: 2, workloadOptions: { group: 2 } },
  {
    workload: "kv",
    faults: ["compact"],
    faultInterval: 0.3,
    rate: 5,
    duration: 40,
    workloadOptions: { compact: 15 },
  },
])("$workload reaches a verdict", async (plan) => {
  const { result } = await runInMemory({ nodes: 3, seed: 1, maxOvertime: 0, ...plan }, builtins);
  expect(result.validity, result.summary).toBe("valid");
});
