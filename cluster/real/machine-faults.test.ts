import { expect, it } from "vitest";
import { machineAbilities } from "./machine-faults.ts";

it.each([
  { share: 0.005, enforced: undefined, remarks: [expect.stringContaining("could not be read back")] },
  { share: 0.005, enforced: 0.005, remarks: [] },
  { share: 0.05, enforced: undefined, remarks: [] },
])("a CPU limit of $share, read back as $enforced, is doubted only if it may be rounded", async (limit) => {
  const member = { limitCpu: async () => 0, enforcedCpu: () => limit.enforced };
  const nodes = {
    ...{ names: ["n1"], machines: {}, get: () => ({ member }), linkFaults: [] },
    ...{ core: new Set(), cpuLimits: new Set(), roundedCpuLimits: new Set() },
  };
  const { cpus } = machineAbilities(nodes, (ability) => (ability === "cpus" ? undefined : "not needed"));
  await (await cpus.limit("n1", limit.share)).heal();
  expect([...nodes.roundedCpuLimits]).toEqual(limit.remarks);
});
