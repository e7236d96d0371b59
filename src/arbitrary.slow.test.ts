import fc from "fast-check";
import { expect, it } from "vitest";
import { bankHolds } from "../examples/property.ts";

it("shrinks a plan that fails to one that is simple", async () => {
  const { counterexample } = await fc.check(bankHolds({ bug: "txn-sees-own-puts" }), { seed: 1 });
  const [plan] = counterexample ?? [];
  expect(plan).toMatchObject({
    nodes: 3,
    concurrency: 2,
    duration: 2,
    faults: [],
    network: { latencyMs: 1 },
  });
});

it("fails no plan without a bug", async () => {
  await fc.assert(bankHolds({}), { seed: 1, numRuns: 3 });
});
