/** What a worker thread or process of an executor does with each assignment. */

import { reportLostWriteTo } from "../../cluster/full-disk.ts";
import { allowLeftovers } from "../../cluster/real/host/leftovers.ts";
import { type CutCause, Cutoff } from "../../core/runtime/cutoff.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { loadProject, type Sources } from "../project/load.ts";
import { holdReports } from "../run/held-reports.ts";
import { reportTasks } from "../tasks/threads.ts";
import { type Assignment, type Completion, type News, type Refusal, runTrial } from "./executor/threads.ts";
import { trialKinds } from "./trial-kinds.ts";
import { zooTrial } from "./zoo/trial.ts";

// Otherwise a process would continue its trial after its parent was killed.
process.once("disconnect", () => process.exit());

reportTasks("runs in real time");

interface Port {
  postMessage(news: News): void;
  on(event: "message", listener: (cause: CutCause) => void): void;
}

let project: Project | undefined;

export async function work(
  task: Assignment & { readonly sources: Sources; readonly port?: Port },
): Promise<Completion> {
  const cutoff = new Cutoff();
  const report = (news: News): void => task.port?.postMessage(news);
  task.port?.on("message", (cause) => cutoff.cut(cause));
  reportLostWriteTo((lostWrite) => report({ lostWrite }));
  if (task.allowsLeftovers) allowLeftovers((keptMark) => report({ keptMark }));
  // The parent renders them.
  if (task.holdsReports) holdReports();
  project ??= await loadProject(task.sources);
  return runTrial(task, [...trialKinds, zooTrial], project, { cutoff, report }).catch((error: unknown) => {
    throw error instanceof UsageError ? ({ refusal: error.message } satisfies Refusal) : error;
  });
}
