/** Correct stores that are not one Raft group must pass, with each of their workloads and their operator's requests. */
import { expect, it } from "vitest";
import { exitCode } from "../../core/result.ts";
import { loadProject } from "../../src/project/load.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { testdata } from "./testing/cases.ts";

const project = await loadProject({ configFile: testdata("beyond-raft/faultline.config.mjs") });

it.each([
  ["leaderless", "register", ["partition", "power", "repair"]],
  ["leaderless", "set", ["partition", "kill"]],
  ["sharded", "register", ["kill", "moveShard"]],
  ["sharded", "set", ["partition", "moveShard"]],
  ["sharded", "counter", ["power", "moveShard"]],
  ["sharded", "bank", ["pause", "moveShard"]],
  ["controlled", "register", ["partition", "power"]],
  ["controlled", "counter", ["kill", "pause"]],
  ["controlled", "lock", ["partition", "clock"]],
])("the %s store passes the workload %s under %j", async (system, workload, faults) => {
  const plan = { system, workload, faults, duration: 12, faultInterval: 2, rate: 4, seed: 1 };
  const { result } = await runInMemory(plan, project);
  expect(exitCode(result), result.summary).toBe(0);
});
