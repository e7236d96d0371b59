import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { seededRandom } from "../../../core/runtime/random.ts";
import { limitFaults } from "../../../nemesis/limits.ts";
import { shareIn } from "./cpu.ts";

it.each([
  [{ "cpu.max": "10000 1000000\n" }, 0.01],
  [{ "cpu.max": "max 100000\n" }, Infinity],
  [{ "cpu.cfs_quota_us": "5000\n", "cpu.cfs_period_us": "100000\n" }, 0.05],
  [{ "cpu.cfs_quota_us": "-1\n", "cpu.cfs_period_us": "100000\n" }, Infinity],
  [{}, undefined],
])("reads the share of the cgroup %j", (files, share) => {
  const cgroup = fs.mkdtempSync(join(tmpdir(), "faultline-cgroup-"));
  onTestFinished(() => fs.rmSync(cgroup, { recursive: true }));
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(cgroup, name), text);
  expect(shareIn(cgroup)).toBe(share);
});

it.each([
  [0.01, { limit: "1%", requested: "3m", enforced: { n1: "1%" } }],
  [1_000 / 333_333, { limit: "3m", enforced: { n1: "0.3%" } }],
  [undefined, { limit: "3m" }],
])("records the limit that is in force, if the kernel has the share %s", async (share, evidence) => {
  const cpus = { limit: async () => ({ heal: async () => ({}) }), enforced: () => share };
  const runtime = { random: seededRandom(1), trace() {} };
  const injector = limitFaults()[1].open({ nodes: ["n1"], can: { cpus } } as never, runtime as never);
  expect(await injector.invoke("start-cpu-slow", { target: "n1", limit: "3m" })).toEqual({
    target: "n1",
    nodes: ["n1"],
    ...evidence,
  });
});
