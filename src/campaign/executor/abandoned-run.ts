/** A stored run whose process was killed. Its journal is checked afterwards, like that of a run that was cut short. */

import { statSync } from "node:fs";
import type { Validity } from "../../../core/checker.ts";
import { History } from "../../../core/history/history.ts";
import type { RunResult } from "../../../core/result.ts";
import { checkedJournal } from "../../../core/runner/checking.ts";
import type { Project } from "../../project/config.ts";
import { checkersOfPlan } from "../../run/assemble.ts";
import { repeatLine } from "../../run/repeat-line.ts";
import { storeReport } from "../../run/run-report.ts";
import type { StoredRun } from "../../run/stored-run.ts";
import { checkable } from "../../store/history-file.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Session } from "../session.ts";

/** Stores a result and a report, unless the run has a result. Rejects with UsageError. */
export async function verdictOfAbandoned(
  directory: RunDirectory,
  { project, gate }: Pick<Session, "project" | "gate">,
): Promise<Validity> {
  const { plan, result: stored } = directory.read({ history: new History([]), trace: [], messages: [] });
  if (stored !== undefined) return stored.validity;
  if (!statSync(directory.file("history"), { throwIfNoEntry: false })?.size) return "unknown";
  const { system, workload, workloadOptions } = plan;
  gate.require([{ system, workload, workloadOptions }], directory.path);
  const checkers = Object.values(checkersOfPlan(plan, project)).flat();
  const result = checkedJournal(checkable(directory.readJournal(), directory.path).history, checkers, plan);
  directory.writeResult(result);
  await storeReport(directory, project, {});
  return result.validity;
}

/** The run at `path`, which has a result. Its plan has not passed the gate. Throws UsageError. */
export function reopenRun(path: string, project: Project): StoredRun {
  const directory = RunDirectory.open(path);
  const { plan, history, trace, result } = directory.read({ messages: [] });
  const [report, repeat] = [`${directory.path}/report.html`, repeatLine(plan, directory, project)];
  return { plan, history, trace, messages: [], result: result as RunResult, directory, report, repeat };
}
