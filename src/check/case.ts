/** What a history is checked against: its run's checkers, a workload's, or a model. */

import { type Conventions, type Specification, specifications } from "../../checkers/catalogue/catalogue.ts";
import { renamed } from "../../checkers/catalogue/dialects.ts";
import { mismatch, mismatchOfCalls } from "../../checkers/catalogue/recognition.ts";
import { holdCalls, workloadCalls } from "../../checkers/catalogue/workload-calls.ts";
import type { Checker } from "../../core/checker.ts";
import type { Origin } from "../../core/history/formats/origin.ts";
import type { History } from "../../core/history/history.ts";
import { lookUp } from "../../core/plan/names.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { HistoryFile } from "../store/history-file.ts";
import { checkable } from "../store/history-file.ts";
import { guessedFrom, listed } from "./about.ts";
import type { HistoryInput } from "./input.ts";
import { consistencyOf, initOf, modelCase, modelFor } from "./model-case.ts";
import { type CheckRequest, isModelFile, warnOfUnused } from "./request.ts";
import type { CheckerSource } from "./source.ts";

export interface Case {
  readonly name: string;
  readonly history: History;
  readonly source: CheckerSource;
  readonly checkers: readonly Checker[];
  readonly budget: number;
  /** What was read, what checks it, and what was left out, in lines. */
  readonly about: readonly string[];
  /** The run, if Faultline recorded it and it is checked by its own checkers. */
  readonly run?: FinishedRun;
  /** The workload that the user claims the file to be of. */
  readonly claimed?: string;
  readonly model?: ModelCase;
  /** What the file says beside its operations. */
  readonly origin?: Origin;
}

export interface ModelCase {
  readonly specification: Specification;
  readonly conventions: Conventions;
  readonly origin: Origin;
  readonly nilReads: number;
  /** Whether the model starts empty only because neither `--init` nor the record of the test says how it starts. */
  readonly isInitAssumed: boolean;
}

/**
 * Adds the model of the file that `--model` may name. Rejects with UsageError for flags that are wrong whatever the
 * history is.
 */
export async function prepared<Flags extends CheckRequest>(flags: Flags): Promise<Flags> {
  const { workload, model, consistency, init } = flags;
  if (workload !== undefined && model !== undefined)
    throw new UsageError("--model: the workload has its own checkers; give --model or --workload, not both");
  if (workload !== undefined) lookUp("workload", workload, (await flags.openProject()).project.workloads);
  if (consistency !== undefined) consistencyOf(consistency);
  initOf(init);
  if (model === undefined) return flags;
  if (!isModelFile(model)) {
    lookUp("model", model, specifications);
    return flags;
  }
  if (init !== undefined)
    throw new UsageError(`--init: ${model} gives the initial state in its field init; leave the flag out`);
  warnOfUnused(flags, ["jobs"], "a model from a file is checked on one thread");
  return { ...flags, modelFile: await (await import("./model-file.ts")).loadModel(model) };
}

/** Rejects with UsageError. */
export async function caseOf(input: HistoryInput, flags: CheckRequest): Promise<Case> {
  const { run } = input;
  if (run !== undefined && (flags.workload ?? flags.model) === undefined) {
    const { ownCase } = await import("./workload-case.ts");
    return ownCase(input, run, { ...flags, ...(await flags.openProject()) });
  }
  const file = checkable(input.read(), input.name);
  return { ...(await caseOfFile(input, file, flags)), origin: file.origin };
}

async function caseOfFile(input: HistoryInput, file: HistoryFile, flags: CheckRequest): Promise<Case> {
  const { name } = input;
  const { workload } = flags;
  const asWorkload = async (settings: object | undefined, why = ""): Promise<Case> => {
    const { workloadCase } = await import("./workload-case.ts");
    return workloadCase(input, file, settings, { ...flags, ...(await flags.openProject()) }, why);
  };
  const mayBeLock = workload === "lock" || (workload ?? flags.model ?? file.origin.plan) === undefined;
  if (mayBeLock && hasHolds(file.history)) return asWorkload({ workload: "lock", client: "lock" });
  if (workload !== undefined) return asWorkload(undefined);
  if (flags.model === undefined && file.origin.plan !== undefined && flags.init === undefined)
    return asWorkload(file.origin.plan);
  if (flags.modelFile !== undefined)
    return modelCase(
      input,
      file,
      { specification: flags.modelFile(file.history.columns.functions), why: "" },
      flags,
    );
  // Models name their functions in lower case.
  const history = renamed(file.history, (f) => f.toLowerCase());
  const chosen = modelFor(history, file.origin, flags);
  if (chosen !== undefined) return modelCase(input, { ...file, history }, chosen, flags);
  const [fitting] =
    [...workloadCalls].find(([, calls]) => mismatchOfCalls("", calls, history) === undefined) ?? [];
  if (fitting !== undefined) return asWorkload({ workload: fitting }, guessedFrom(history));
  const { functions } = history.columns;
  const near = specifications.find(({ calls }) => functions.every((f) => Object.hasOwn(calls, f)));
  const why = (near && mismatch(near, history)) ?? `no model has the functions ${listed(functions)}`;
  throw new UsageError(
    `${name}: ${why}; say what to check it against: --model or --workload (see: faultline list models), or leave functions out with --ignore`,
  );
}

/** Whether the lock workload of a small client recorded it. No model of a mutex knows that its leases expire. */
function hasHolds(history: History): boolean {
  return (
    mismatchOfCalls("", holdCalls, history) === undefined &&
    history.byFunction("acquire").some(({ type }) => type === "ok")
  );
}
