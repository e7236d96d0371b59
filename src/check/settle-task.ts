/** The task of a check's worker thread, which decides one object at a time. */

import { type Checker, isDivisible } from "../../core/checker.ts";
import { type Excerpt, historyOf } from "../../core/history/excerpt.ts";
import { asTask } from "../../core/runner/tasks.ts";
import type { Project } from "../project/config.ts";
import { loadProject } from "../project/load.ts";
import { checkersOfPlan } from "../run/assemble.ts";
import { reportTasks } from "../tasks/threads.ts";
import { type CheckerSource, checkersOf } from "./source.ts";

export interface SettleTask {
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

async function checkersAgain(source: CheckerSource): Promise<readonly Checker[]> {
  if (!("plan" in source)) return checkersOf(source);
  project ??= await loadProject(source.sources);
  return checkersOfPlan(source.plan, project, source.allowances).workload;
}

export async function settle({ source, checker, object, excerpt, steps }: SettleTask): Promise<unknown> {
  const own = (await checkersAgain(source))[checker];
  if (own === undefined || !isDivisible(own))
    throw new Error(`checker ${checker} cannot run on several threads`);
  return asTask("checking one of the keys", () => own.settlement(historyOf(excerpt), object, steps));
}
