import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { projectOf } from "../project/config.ts";
import { reportOmissionsTo } from "./best-effort.ts";
import { CpuBudget } from "./cpu-budget.ts";
import { resolveAll } from "./resolve.ts";
import { runAndStore, storeCallSites } from "./stored-run.ts";

it("does not warn if no time is left for the call sites", async () => {
  const [store, project] = [mkdtempSync(join(tmpdir(), "faultline-sites-")), projectOf({})];
  const warnings: string[] = [];
  reportOmissionsTo((sentence) => warnings.push(sentence));
  onTestFinished(() => {
    reportOmissionsTo((sentence) => process.emitWarning(sentence));
    rmSync(store, { recursive: true });
  });
  const run = await runAndStore({ workload: "register", script: [{ f: "read" }] }, project, store);
  const budget = new CpuBudget(0);
  const spend = vi.spyOn(budget, "spend");
  await storeCallSites(run, resolveAll(run.plan, project), project, budget);
  expect(spend).toHaveBeenCalledOnce();
  expect(warnings).toEqual([]);
});
