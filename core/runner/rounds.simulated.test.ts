import { expect, it } from "vitest";
import { projectOf } from "../../src/project/config.ts";
import { builtins } from "../../src/registry.ts";
import { resolve } from "../../src/run/resolve.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { shrink } from "../../src/search/shrink/shrink.ts";
import accounts from "../../workloads/defined/testdata/system.ts";
import type { PlanInput } from "../plan.ts";

const project = projectOf({ systems: [accounts] }, "config");
const PLAN: PlanInput = {
  ...{ place: "simulated", workload: "deposits", seed: 1, faults: ["clock", "pause", "lost-reply"] },
  ...{ duration: 3, faultInterval: 1, rate: 4, burstSize: 2, roundsPerBoot: 12 },
};

it("a correct service passes every round, and each fault has its turn", async () => {
  const { result } = await runInMemory(PLAN, project);
  expect(result).toMatchObject({ validity: "valid", vacuous: false, rounds: { run: 12, checked: 12 } });
});

it("a run that has had enough is repeated by the plan with fewer rounds", async () => {
  let rounds = 0;
  const cut = await runInMemory(PLAN, project, undefined, { isEnough: () => ++rounds === 3 });
  expect((await runInMemory({ ...PLAN, roundsPerBoot: 3 }, project)).result).toEqual(cut.result);
});

it("the failing round is the last, and shrinks to a script without rounds", async () => {
  const plan = resolve({ ...PLAN, [accounts.name]: { bug: "no-key" } }, project);
  const { validity, rounds } = (await runInMemory(plan, project)).result;
  expect(validity).toBe("invalid");
  const earlier = await runInMemory({ ...plan, roundsPerBoot: Number(rounds?.run) - 1 }, project);
  expect(earlier.result.validity).toBe("valid");
  let runs = 0;
  const run = (each: PlanInput) => runInMemory(each, project).finally(() => runs++);
  const shrunk = await shrink(plan, { run, spent: () => runs / 40, costly: true });
  expect(shrunk.plan.roundsPerBoot).toBeUndefined();
  expect(shrunk.size.operations).toBeLessThan(10);
});

it("a workload whose final reads end it is refused", async () => {
  await expect(runInMemory({ workload: "queue", roundsPerBoot: 2 }, builtins)).rejects.toThrow(
    /^roundsPerBoot: workload queue/,
  );
});
