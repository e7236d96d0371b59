/** The task of a check's worker thread, which decides one object at a time. */

import { isDivisible } from "../../core/checker.ts";
import { type Excerpt, historyOf } from "../../core/history/excerpt.ts";
import { asTask } from "../../core/runner/tasks.ts";
import type { Project } from "../project/config.ts";
import { loadProject, type Sources } from "../project/load.ts";
import { reportTasks } from "../tasks/threads.ts";
import { type CheckerSource, checkersOf } from "./source.ts";

export interface SettleTask {
  readonly sources: Sources;
  readonly source: CheckerSource;
  /** Position among the checkers of the source. */
  readonly checker: number;
  readonly object: string;
  readonly excerpt: Excerpt;
  /** The step budget for each question about the object. */
  readonly steps: number;
}

let project: Project | undefined;
reportTasks("all");

export async function settle({
  sources,
  source,
  checker,
  object,
  excerpt,
  steps,
}: SettleTask): Promise<unknown> {
  project ??= await loadProject(sources);
  const own = checkersOf(source, project)[checker];
  if (own === undefined || !isDivisible(own))
    throw new Error(`checker ${checker} cannot run on several threads`);
  return asTask("checking one of the keys", () => own.settlement(historyOf(excerpt), object, steps));
}
