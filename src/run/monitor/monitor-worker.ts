/** The entry point of the thread that checks and plots the journal of a run that is going on. */

import { statSync } from "node:fs";
import { parentPort } from "node:worker_threads";
import { threadCpuSeconds } from "../../../cluster/proc.ts";
import type { Checker } from "../../../core/checker.ts";
import { History } from "../../../core/history/history.ts";
import { withNodeNames } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import type { RunResult } from "../../../core/result.ts";
import { checkPrefix, type PrefixResult } from "../../../core/runner/early-check.ts";
import type { Circumstances } from "../../../core/runner/excuses.ts";
import { MEGABYTE } from "../../../core/runtime/heap.ts";
import { declareSecret } from "../../../core/secrets/declared.ts";
import { masked } from "../../../core/secrets/masking.ts";
import { Secrets } from "../../../core/secrets/secrets.ts";
import { type RunningState, renderRunning } from "../../../reports/pages/running.ts";
import type { Project } from "../../project/config.ts";
import { loadProject, type Sources } from "../../project/load.ts";
import { checkable } from "../../store/history-file.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { checkersOfPlan } from "../assemble.ts";

/** The operations of a larger journal are not plotted. */
const MOST_PLOTTED = 128 * MEGABYTE;

interface Subject {
  readonly path: string;
  readonly plan: Plan;
  readonly circumstances: Circumstances;
}

export interface CheckJob extends Subject {
  readonly sources: Sources;
  /** Those for which the journal may have references. */
  readonly secrets: readonly string[];
  readonly checkers: readonly string[];
  readonly recovery: Parameters<Required<Checker>["withRecovery"]>[0];
}

export interface PageJob extends Subject {
  readonly state: RunningState;
  readonly secrets: readonly string[];
  readonly nodeNames: RunResult["nodeNames"];
}

export interface Reply<Result> {
  readonly result: Result;
  readonly cpuSeconds: number;
}

let project: Project | undefined;

parentPort?.on("message", async (job: CheckJob | PageJob) => {
  if ("sources" in job) project ??= await loadProject(job.sources);
  const spent = (): number => threadCpuSeconds() ?? performance.now() / 1_000;
  const before = spent();
  const result = "sources" in job ? check(job) : page(job);
  parentPort?.postMessage({ result, cpuSeconds: spent() - before } satisfies Reply<unknown>);
});

function check({ path, plan, circumstances, checkers: names, recovery, secrets }: CheckJob): PrefixResult {
  const checkers = Object.values(checkersOfPlan(plan, project))
    .flat()
    .filter(({ name }) => names.includes(name))
    .map((checker) => checker.withRecovery?.(recovery) ?? checker);
  for (const secret of secrets) declareSecret(secret);
  const { history } = checkable(RunDirectory.open(path).readJournal(), path);
  return checkPrefix(history, checkers, plan.budget, circumstances);
}

function page({ path, plan, circumstances, state, secrets, nodeNames }: PageJob): string {
  const directory = RunDirectory.open(path);
  const fits = statSync(directory.file("history")).size <= MOST_PLOTTED;
  const { columns, nemesis } = fits ? directory.readJournal().history : new History([]);
  // The page shows no key and no value of a client.
  const shown = masked({ nemesis, trace: fits ? circumstances.trace : [], state }, new Secrets(secrets));
  const history = new History({ columns, nemesis: shown.nemesis }).unfinished();
  const usage = directory.usage().map((each) => ({ ...each, node: withNodeNames(each.node, nodeNames) }));
  const unplotted = fits ? [] : ["The history is too long to plot its operations and faults during the run."];
  return renderRunning(
    { plan, history, usage, trace: shown.trace, messages: [], torn: false, result: undefined },
    { ...shown.state, warnings: [...shown.state.warnings, ...unplotted] },
  );
}
