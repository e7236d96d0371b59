import { expect, it } from "vitest";
import { RaftKvOptions } from "../../systems/raftkv/options.ts";
import type { Plan } from "../plan.ts";
import { resolvePlan } from "../search/swarm.ts";
import { descend } from "./descend.ts";

const start = resolvePlan({
  nodes: 5,
  faults: ["kill", "delay", "pause"],
  raftkv: { watchMaxEvents: 8, snapshotEvery: 20, preVote: false },
  network: { latencyMs: 5 },
});

it("keeps of a plan what the failure needs, and needs fewest operations", async () => {
  const fails = async ({ faults, raftkv, seed }: Plan) =>
    faults.some((fault) => fault !== "kill") && raftkv.watchMaxEvents < 10 && seed % 3 === 0;
  expect(await descend(start, false, fails)).toMatchObject({
    nodes: 3,
    concurrency: 2,
    duration: 2,
    faults: ["partition"],
    network: { latencyMs: 1 },
    raftkv: { ...RaftKvOptions.parse({}), watchMaxEvents: 1 },
  });
});

it("leaves snapshots and logs at their length on a network that must be bad, if nothing goes on there", async () => {
  const fails = async ({ network, raftkv }: Plan) => network.latencyMs > 1 && raftkv.snapshotEvery < 100;
  expect((await descend(start, true, fails)).raftkv.snapshotEvery).toBe(20);
  expect((await descend(start, false, fails)).raftkv.snapshotEvery).toBe(5);
});
