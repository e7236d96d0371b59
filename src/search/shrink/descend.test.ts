import { expect, it } from "vitest";
import type { Plan } from "../../../core/plan.ts";
import { resolvePlan } from "../../../systems/plan.ts";
import { RaftKvOptions } from "../../../systems/raftkv/options.ts";
import { raftkv as system } from "../../../systems/raftkv/system.ts";
import { descend } from "./descend.ts";
import { PlanSpace } from "./plan-space.ts";

const start = resolvePlan({
  nodes: 5,
  faults: ["kill", "delay", "pause"],
  raftkv: { watchMaxEvents: 8, snapshotEvery: 20, preVote: false },
  network: { latencyMs: 5 },
});
const space = new PlanSpace(start, system);

it("keeps of a plan what the failure needs, and needs fewest operations", async () => {
  const fails = async ({ faults, raftkv, seed }: Plan) =>
    faults.some((fault) => fault !== "kill") && raftkv.watchMaxEvents < 10 && seed % 3 === 0;
  expect(await descend(start, false, space, fails)).toMatchObject({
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
  expect((await descend(start, true, space, fails)).raftkv.snapshotEvery).toBe(20);
  expect((await descend(start, false, space, fails)).raftkv.snapshotEvery).toBe(5);
});
