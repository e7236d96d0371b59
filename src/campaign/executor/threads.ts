/** Runs trials on worker threads of this process. */

import type { PlanInput } from "../../../core/plan.ts";
import type { Project } from "../../project/config.ts";
import { runAndStore, runAndStoreIf } from "../../run/stored-run.ts";
import type { TrialKind } from "./executor.ts";
import type { RunNames } from "./moved-run.ts";

/** The message that a thread receives. */
export interface Assignment {
  readonly kind: string;
  readonly task: unknown;
  /** Where runs are kept. */
  readonly store: string;
}

/** The message that a thread sends back. */
export interface Completion {
  /** The result as JSON, so that it is the same value from a thread as from a queue. */
  readonly result: string;
  readonly kept: readonly KeptRun[];
}

/** A run directory that a trial made. */
export interface KeptRun extends RunNames {
  readonly input: PlanInput;
}

/** Runs in the worker thread. `checking` is called when a run of `keepIf` no longer needs its cluster. */
export async function runTrial(
  { kind: name, task, store }: Assignment,
  kinds: readonly TrialKind[],
  project: Project,
  checking?: () => void,
): Promise<Completion> {
  const kind = kinds.find((each) => each.name === name);
  if (kind === undefined) throw new Error(`there is no kind of trial called ${name}`);
  const kept: KeptRun[] = [];
  const result = await kind.run(task, {
    project,
    async keep(plan, failed) {
      const run = await runAndStore(plan, project, store, { failed });
      kept.push({ path: run.directory.path, repeat: run.repeat, input: plan });
      return run;
    },
    async keepIf(plan, wanted) {
      const run = await runAndStoreIf(plan, project, store, wanted, checking);
      if (run !== undefined) kept.push({ path: run.directory.path, repeat: run.repeat, input: plan });
      return run;
    },
  });
  return { result: JSON.stringify(result ?? null), kept };
}
