import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { tiny } from "../campaign/hunt/testing/tiny.ts";
import { hunt, sweep } from "../campaigns.ts";

it("a hunt without the option of another campaign's finding does not call it gone", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-review-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const options = { store, config: { systems: [tiny] }, shrinkBudget: 0 };
  const correct = { workload: "counter", faults: [], duration: 2 };
  const wrong = { ...correct, tiny: { miscounts: true } };
  const hunted = async (plan: object) => {
    const { findings, earlier } = await hunt({ ...plan, seed: 1 }, { ...options, trials: 1, corpus: false });
    return [...findings, ...earlier].map(({ state }) => state);
  };
  await sweep(wrong, { ...options, seeds: 1 });
  expect(await hunted(correct)).toEqual([]);
  expect(await hunted(wrong)).toEqual(["ongoing"]);
  expect(await hunted(correct)).toEqual(["gone"]);
});
