import * as fc from "fast-check";
import { expect, it } from "vitest";
import { bankHolds } from "../examples/property.ts";

it("shrinks a plan that fails to one that is simple", async () => {
  const failing = [];
  const keep = () => ({ onAllRunsComplete: ({ counterexample }) => void failing.push(...counterexample) });
  const property = bankHolds({ bug: "txn-sees-own-puts" });
  await expect(fc.assert(property, { seed: 1, plugins: [keep] })).rejects.toThrow("Property failed");
  expect(failing[0]).toMatchObject({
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
