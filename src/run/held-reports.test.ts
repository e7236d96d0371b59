import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Counted } from "../../core/runner/counts.ts";
import { builtins } from "../registry.ts";
import { holdReports, renderHeldReports } from "./held-reports.ts";
import { storeReport } from "./run-report.ts";
import { runAndStore } from "./stored-run.ts";

const PLAN = { nodes: 1, faults: [], duration: 0.5, seed: 1 };
const INTERIM = "The whole report replaces this page";

function scratch(): { readonly store: string; readonly steps: Counted["kind"][] } {
  const store = mkdtempSync(join(tmpdir(), "faultline-held-"));
  const steps: Counted["kind"][] = [];
  const note = (step: unknown): void => void steps.push((step as Counted).kind);
  subscribe("faultline:counts", note);
  onTestFinished(() => {
    unsubscribe("faultline:counts", note);
    rmSync(store, { recursive: true });
  });
  return { store, steps };
}

it("renders a held report once, and has an interim page until then", async () => {
  const { store, steps } = scratch();
  holdReports();
  const kept = await runAndStore(PLAN, builtins, store);
  await storeReport(kept.directory, builtins, { command: "npx faultline the latest command" });
  const removed = await runAndStore(PLAN, builtins, store);
  removed.directory.remove();
  expect(readFileSync(kept.report, "utf8")).toContain(INTERIM);
  expect(steps).toEqual(["boot", "run", "boot", "run"]);

  await renderHeldReports();
  const page = readFileSync(kept.report, "utf8");
  expect([page.includes(INTERIM), page.includes("the latest command")]).toEqual([false, true]);
  expect(steps.slice(4)).toEqual(["report"]);
});

it("announces a verdict before the report, which is rendered at once unless it is held", async () => {
  const { store } = scratch();
  const before: unknown[] = [];
  const { report, directory } = await runAndStore(PLAN, builtins, store, {
    announce: (run) => before.push(existsSync(run.directory.file("result")), existsSync(run.report)),
  });
  expect(before).toEqual([true, false]);
  expect(readFileSync(report, "utf8")).not.toContain(INTERIM);
  expect(directory.read().trace).not.toEqual([]);
});
