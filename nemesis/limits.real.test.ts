/** Limits in containers. Only upper bounds are asserted, since a busy machine delivers less. */
import { expect, it } from "vitest";
import { lacksDocker } from "../cluster/docker/abilities.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { measure, project } from "./testing/limited-store.ts";

it("keeps a link and a processor within their limits, also after a restart", async ({ skip }) => {
  const missing = lacksDocker();
  if (missing !== undefined) skip(missing);
  const [link, cpu] = await measure("docker", [
    { fault: "bandwidth", limit: "1Mbit/s", seconds: 3 },
    { fault: "cpu-slow", limit: "5%", seconds: 3, restarts: true },
  ]);
  for (const [each, limit] of [
    [link, 125_000],
    [cpu, 0.05],
  ] as const) {
    expect(each?.hits).toBeGreaterThan(0);
    expect(each?.got).toBeGreaterThan(0);
    expect(each?.got).toBeLessThan(1.15 * limit);
  }
  expect(cpu.enforced).toEqual({ n2: "5%" });
});

it("says so if the relay cannot keep up with a limit", async ({ skip }) => {
  const missing = lacksDocker();
  if (missing !== undefined) skip(missing);
  const [link] = await measure("docker", [{ fault: "bandwidth", limit: "100Gbit/s", seconds: 8 }]);
  expect(link.omitted).toEqual(["the limit of the bandwidth as it was set"]);
});

it("refuses a CPU limit for plain processes", async () => {
  await expect(runInMemory({ place: "processes", faults: ["cpu-slow"] }, project)).rejects.toThrow(
    "--place docker",
  );
});
