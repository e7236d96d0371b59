/** Runs trials on worker threads of this process. */

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { HAS_THREAD_CLOCK } from "../../../cluster/cpu-time.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { isCutInVain, isUnrecovered, unlessCutInVain } from "../../../core/result/cut-short.ts";
import { failureOf } from "../../../core/result/failure.ts";
import { Cutoff, CutShort, type Milestone } from "../../../core/runtime/cutoff.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { signatureOf } from "../../findings/violation.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic } from "../../registry.ts";
import { placeIn, resolve } from "../../run/resolve.ts";
import { runAndStore, runAndStoreIf, type StoredRun } from "../../run/stored-run.ts";
import type { RunDirectory } from "../../store/run-directory.ts";
import type { Sighted } from "../sighted.ts";
import { reopenRun } from "./abandoned-run.ts";
import type { BegunRun } from "./begun-runs.ts";
import { withCpuTime } from "./cpu-meter.ts";
import type { TrialContext, TrialKind } from "./executor.ts";
import { keepFailure } from "./kept-failure.ts";
import type { RunNames } from "./moved-run.ts";

/** The message that a thread receives. */
export interface Assignment {
  readonly kind: string;
  readonly task: unknown;
  /** Where runs are kept. */
  readonly store: string;
  /** The directory of the campaign, to which the reports of those runs link. */
  readonly campaign?: string | undefined;
  /** Whether those runs get only an interim report. */
  readonly holdsReports?: boolean;
  /** Whether the thread ends with the campaign, and so its runs may have leftovers, such as a network of containers. */
  readonly allowsLeftovers?: boolean;
  /** The failing real runs from before the campaign was resumed. Each is taken in place of a new run of its plan. */
  readonly failedBefore?: readonly BegunRun[] | undefined;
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
  readonly isInvalid: boolean;
}

/** holding: the trial has a failure to store or a real cluster to stop, so its thread must not be ended. */
export type TrialState = Milestone | "holding";

/** What a trial reports while it runs. Sighted are violations that it has yet to confirm, or has dismissed. */
export type News =
  | TrialState
  | Sighted
  | { readonly begun: BegunRun }
  | { readonly keptMark: string }
  | { readonly warning: string }
  | { readonly lostWrite: string };

/** How a trial and its executor reach each other while it runs. */
export interface Line {
  readonly cutoff: Cutoff;
  report(news: News): void;
}

/** Runs in the trial's own thread. */
export async function runTrial(
  { kind: name, task, store, campaign, failedBefore = [] }: Assignment,
  kinds: readonly TrialKind[],
  project: Project,
  { cutoff: shared, report }: Line = { cutoff: new Cutoff(), report() {} },
): Promise<Completion> {
  const kind = kinds.find((each) => each.name === name);
  if (kind === undefined) throw new Error(`there is no kind of run called ${name}`);
  const kept: KeptRun[] = [];
  let { reportsCpu } = kind;
  const cutoff = new Cutoff(report);
  const stopListening = shared.onCut((cause) => cutoff.cut(cause));
  if (kind.isSerial?.(task)) report("holding");
  const suspect = (signatures: readonly string[]): void => report({ signatures });
  const noted = (run: StoredRun, input: PlanInput): StoredRun => {
    const isInvalid = run.result.validity === "invalid";
    if (isUnrecovered(run.result))
      report({
        warning: `a run was cut short, and its system was not seen to serve again; report: ${run.report}`,
      });
    // A run that did not fit on the disk has nothing to send or to render.
    if (existsSync(run.directory.file("result")))
      kept.push({ path: run.directory.path, repeat: run.repeat, input, isInvalid });
    return run;
  };
  /** Returns the options of a stored run of the plan, and the earlier run that takes its place, if there is one. */
  const begin = (plan: PlanInput) => {
    cutoff.signal.throwIfAborted();
    report("holding");
    const key = createHash("sha256")
      .update(JSON.stringify(resolve(plan, project)))
      .digest("hex");
    const isReal = !isDeterministic({ place: placeIn(plan, project) });
    reportsCpu &&= HAS_THREAD_CLOCK || !isReal;
    const onDirectory = ({ path }: RunDirectory): unknown => isReal && report({ begun: { key, path } });
    const before = failedBefore.find((each) => each.key === key);
    return { cutoff, campaign, onDirectory, earlier: before && reopenRun(before.path, project) };
  };
  const context: TrialContext = {
    project,
    cutoff,
    suspect,
    dismiss: (signatures) => report({ signatures, isDismissed: true }),
    async keep(plan, failed) {
      if (failed !== undefined) {
        report("holding");
        const failure = failureOf(failed.result);
        if (failure !== undefined) suspect([signatureOf(failure)]);
        return noted(await keepFailure(plan, failed, { project, store, cutoff, campaign }), plan);
      }
      const { earlier, ...options } = begin(plan);
      const run = earlier ?? (await runAndStore(plan, project, store, options));
      // Nearly every budget ends during a run, and the campaign says by itself what is missing.
      if (isCutInVain(run.result) && cutoff.cause !== "budget")
        report({
          warning: `a run was cut short without a violation, and does not count; report: ${run.report}`,
        });
      return noted(unlessCutInVain(run), plan);
    },
    async keepIf(plan, wanted, given) {
      const { earlier, ...options } = begin(plan);
      if (earlier !== undefined) return wanted(earlier, earlier.directory) ? noted(earlier, plan) : undefined;
      let isInVain = false;
      const isWanted: typeof wanted = (run, directory) => {
        isInVain = isCutInVain(run.result);
        return !isInVain && (wanted(run, directory) || isUnrecovered(run.result));
      };
      const run = await runAndStoreIf(plan, project, store, isWanted, { ...given, ...options });
      if (isInVain) throw new CutShort();
      return run && noted(run, plan);
    },
  };
  const [result, cpuSeconds] = await withCpuTime(() => kind.run(task, context)).finally(stopListening);
  return { result: JSON.stringify(reportsCpu ? { ...Object(result), cpuSeconds } : (result ?? null)), kept };
}
