/** Runs trials on worker threads of this process. */

import type { PlanInput } from "../../../core/plan.ts";
import { failureOf } from "../../../core/result/failure.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { signatureOf } from "../../findings/violation.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic } from "../../registry.ts";
import { placeIn } from "../../run/resolve.ts";
import { runAndStore, runAndStoreIf } from "../../run/stored-run.ts";
import type { Sighted } from "../sighted.ts";
import type { TrialKind } from "./executor.ts";
import type { RunNames } from "./moved-run.ts";

/** The message that a thread receives. */
export interface Assignment {
  readonly kind: string;
  readonly task: unknown;
  /** Where runs are kept. */
  readonly store: string;
  /** Whether those runs get only an interim report. */
  readonly holdsReports?: boolean;
}

/** The message that a thread sends back. */
export interface Completion {
  /** The result as JSON, so that it is the same value from a thread as from a queue. */
  readonly result: string;
  readonly kept: readonly KeptRun[];
}

/** What a thread rejects with in place of a UsageError, whose class would not survive the way to its parent. */
export interface Refusal {
  readonly refusal: string;
}

/** Throws the error of a thread, as a UsageError if it was one. */
export function rethrow(error: unknown): never {
  const { refusal }: Partial<Refusal> = Object(error);
  throw refusal === undefined ? error : new UsageError(refusal);
}

/** A run directory that a trial made. */
export interface KeptRun extends RunNames {
  readonly input: PlanInput;
}

/** How a trial and its executor reach each other while it runs. */
export interface Line {
  readonly signal?: AbortSignal | undefined;
  /**
   * holding: the trial has a failure to store or a real cluster to stop, so its thread must not be ended.
   * checking: a run of `keepIf` no longer needs its cluster.
   * Sighted: the trial has yet to confirm these violations, or has dismissed them.
   */
  report(state: "holding" | "checking" | Sighted): void;
}

/** Runs in the worker thread. */
export async function runTrial(
  { kind: name, task, store }: Assignment,
  kinds: readonly TrialKind[],
  project: Project,
  { signal, report }: Line = { report() {} },
): Promise<Completion> {
  const kind = kinds.find((each) => each.name === name);
  if (kind === undefined) throw new Error(`there is no kind of trial called ${name}`);
  const kept: KeptRun[] = [];
  if (kind.isSerial?.(task)) report("holding");
  const suspect = (signatures: readonly string[]): void => report({ signatures });
  const result = await kind.run(task, {
    project,
    signal,
    suspect,
    dismiss: (signatures) => report({ signatures, isDismissed: true }),
    async keep(plan, failed) {
      report("holding");
      const failure = failed && failureOf(failed);
      if (failure !== undefined) suspect([signatureOf(failure)]);
      // A simulated run is kept because it has failed, which no budget may hide.
      const isReal = !isDeterministic({ place: placeIn(plan, project) });
      const run = await runAndStore(plan, project, store, { failed, ...(isReal && { signal }) });
      kept.push({ path: run.directory.path, repeat: run.repeat, input: plan });
      return run;
    },
    async keepIf(plan, wanted, options) {
      report("holding");
      const checking = (): void => report("checking");
      const run = await runAndStoreIf(plan, project, store, wanted, { ...options, checking, signal });
      if (run !== undefined) kept.push({ path: run.directory.path, repeat: run.repeat, input: plan });
      return run;
    },
  });
  return { result: JSON.stringify(result ?? null), kept };
}
