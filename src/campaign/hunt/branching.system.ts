import { expect, it } from "vitest";
import { request, serve } from "../../../cluster/simulated/rpc.ts";
import { defineSystem } from "../../../systems/define.ts";
import { projectOf } from "../../project/config.ts";
import { runInMemory } from "../../run/stored-run.ts";
import { Hunter } from "./hunter.ts";
import { spaceOf } from "./space.ts";
import { observe } from "./trial.ts";

/** It fails after four steps, each of which one run in eight takes: one run in 4,096. */
const stairs = defineSystem({
  name: "stairs",
  defaults: { nodes: 1, rate: 2, concurrency: 1 },
  swarm: { faults: [] },
  node(runtime) {
    const climb = (step) =>
      runtime.timer(1e9, () => {
        if (!runtime.random.chance(1 / 8)) return;
        runtime.sometimes(true, `step ${step}`);
        if (step === 4) runtime.unreachable("the top");
        else climb(step + 1);
      });
    climb(1);
    let next = 0;
    serve(runtime, { generate: () => next++ });
  },
  clients: { "unique-ids": (node) => ({ generate: () => request(node, "generate") }) },
});
const project = projectOf({ systems: [stairs] }, "test");

it("a hunt continues trials from their rare moments, and so reaches what takes several in a row", async () => {
  const hunter = new Hunter(spaceOf({ duration: 5 }, project), 1);
  while (hunter.ledger.trials.invalid === 0 && hunter.ledger.total < 400) {
    const task = hunter.next();
    hunter.absorb(task, observe(task.draft.workload, await runInMemory(task.plan, project)));
  }
  const [{ plan }] = hunter.ledger.findings;
  const validity = async (input) => (await runInMemory(input, project)).result.validity;
  expect(await validity(plan)).toBe("invalid");
  expect(await validity({ ...plan, branches: undefined })).toBe("valid");
  // The next hunt repeats it from the corpus.
  expect(new Hunter(hunter.space, 2, hunter.memory).next().plan).toEqual(plan);
  // A future from before the branches replaces them.
  const future = { at: 0.5, seed: 1 };
  const [branched, plain] = await Promise.all(
    [plan.branches, undefined].map((branches) => runInMemory({ ...plan, branches, future }, project)),
  );
  expect(branched.result.traceHash).toBe(plain.result.traceHash);
});
