/** Opens a stored run, from its directory or from the record in its report. */

import { existsSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { fileOfReport, locateReport, type RunRecord, readPage, recordIn } from "./report-file.ts";
import { RunDirectory } from "./run-directory.ts";
import { requirePlayable } from "./stored-plan.ts";

/** `path` is a run directory or a report. Throws UsageError. */
export function openRun(path: string): RunDirectory | RunRecord {
  const beside = RunDirectory.find(dirname(path));
  // With the journal, the replay can show the first event that differs.
  const isOfRun =
    basename(path) === "report.html" && beside !== undefined && existsSync(beside.file("history"));
  const page = isOfRun ? undefined : readPage(path);
  if (page !== undefined) return recordIn(page, path);
  if (beside === undefined && statSync(fileOfReport(path), { throwIfNoEntry: false })?.isFile())
    throw new UsageError(
      `${path}: is neither a report nor in a run directory; expected report.html or store/latest`,
    );
  return RunDirectory.open(path);
}

/** The plan of a run directory or a report, which has yet to pass the gate. Throws UsageError. */
export function planOfStored(path: string): RunRecord["plan"] {
  const run = openRun(locateReport(path));
  const { plan, unplayable } = run instanceof RunDirectory ? run.storedPlan() : run;
  requirePlayable(unplayable, path);
  return plan;
}
