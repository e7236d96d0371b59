/** The entry point of an executor's worker threads and processes. */

import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { loadProject, type Sources } from "../project/load.ts";
import { holdReports } from "../run/held-reports.ts";
import { reportTasks } from "../tasks/threads.ts";
import { type Assignment, type Completion, type Refusal, runTrial } from "./executor/threads.ts";
import { trialKinds } from "./trial-kinds.ts";
import { zooTrial } from "./zoo/trial.ts";

// Otherwise a process would continue its trial after its parent was killed.
process.once("disconnect", () => process.exit());

reportTasks("runs in real time");

interface Port {
  postMessage(state: unknown): void;
  once(event: "message", listener: () => void): void;
}

let project: Project | undefined;

export default async function work(
  task: Assignment & { readonly sources: Sources; readonly port?: Port; readonly mayAbort?: boolean },
): Promise<Completion> {
  const deadline = new AbortController();
  if (task.mayAbort) task.port?.once("message", () => deadline.abort());
  // The parent renders them.
  if (task.holdsReports) holdReports();
  project ??= await loadProject(task.sources);
  return runTrial(task, [...trialKinds, zooTrial], project, {
    signal: task.mayAbort ? deadline.signal : undefined,
    report: (state) => task.port?.postMessage(state),
  }).catch((error: unknown) => {
    throw error instanceof UsageError ? ({ refusal: error.message } satisfies Refusal) : error;
  });
}
