import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runPlan } from "../run/run-plan.ts";

it("knows whose cause an earlier release has stored with an original, even after the shrunk run is gone", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-cause-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const stored = async (seed: number) =>
    (await runPlan({ seed, nodes: 1, duration: 1, rate: 2, faults: [] }, { store })).directory;
  const [original, shrunk] = [await stored(1), await stored(2)];
  const cause = { failure: { checker: "set", anomaly: "lost element" }, faults: [], removed: ["kill"] };
  for (const run of [original, shrunk]) writeFileSync(run.file("cause"), JSON.stringify(cause));
  original.relate("shrunk", shrunk);
  shrunk.relate("original", original);
  expect(shrunk.read().result?.cause?.isOfAnotherRun).toBeUndefined();
  shrunk.remove();
  expect(original.read().result?.cause?.isOfAnotherRun).toBe(true);
});
