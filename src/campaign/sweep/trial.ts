/** A trial of a sweep: it runs seeds one after the other, and returns the result of each. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { unlessCutInVain } from "../../../core/result/cut-short.ts";
import { Failure, failureOf } from "../../../core/result/failure.ts";
import { RunResultFields } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { RunSummary, runInMemory, type StoredRun } from "../../run/stored-run.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { Observation, observe } from "../observation/observation.ts";
import { checkersSaying, resultOf, TrialResultFields } from "../trial.ts";

const sweepTask = (plan: z.ZodType<PlanInput>) =>
  z.object({
    /** One for each seed. */
    inputs: z.array(plan).readonly(),
    /** After one of these results, the remaining seeds are skipped. */
    stopsAt: z.array(z.enum(["valid", "invalid", "unknown"])).readonly(),
    /** Whether to say what was reached. */
    guided: z.boolean(),
    /** Whether to keep every run. */
    keep: z.boolean(),
  });
type SweepTask = z.infer<ReturnType<typeof sweepTask>>;

export const SeedResult = z
  .object({
    ...TrialResultFields.shape,
    ...RunResultFields.pick({ vacuous: true, reached: true }).shape,
    seed: z.number(),
    /** Checkers that found something. */
    found: z.array(z.string()).readonly(),
    /** Checkers that could not decide. */
    undecided: z.array(z.string()).readonly(),
    /** Its signature, if it is invalid for a reason that has one. */
    failure: Failure.optional(),
    /** Set if the run was stored. It may come from a worker or a shard, and so is untrusted. */
    kept: RunSummary.exactOptional(),
  })
  .readonly();
export type SeedResult = z.infer<typeof SeedResult>;

export const Attempt = z
  .object({
    result: SeedResult,
    /** Set if the sweep is guided. */
    observed: Observation.optional(),
  })
  .readonly();
export type Attempt = z.infer<typeof Attempt>;

export const sweepTrial: TrialKind<SweepTask, readonly Attempt[]> = {
  name: "sweep",
  task: sweepTask,
  run: sweepSeeds,
};

/** Runs one seed. An error names the seed. */
async function attempt(input: PlanInput, keep: boolean, context: TrialContext): Promise<Run | StoredRun> {
  try {
    if (keep) return await context.keep(input);
    const { project, cutoff } = context;
    const run = unlessCutInVain(await runInMemory(input, project, undefined, { cutoff }));
    // After the cut, the conclusion may have no time to make this run again.
    const isLate = cutoff?.cause !== undefined && run.result.validity === "invalid";
    return isLate ? await context.keep(input, run) : run;
  } catch (error) {
    if (error instanceof UsageError) throw new UsageError(`seed ${input.seed}: ${error.message}`);
    throw new Error(`seed ${input.seed}`, { cause: error });
  }
}

async function sweepSeeds(task: SweepTask, context: TrialContext): Promise<readonly Attempt[]> {
  const attempts: Attempt[] = [];
  for (const input of task.inputs) {
    const run = await attempt(input, task.keep, context).catch((error: unknown) => {
      // The cut must not take the failures of earlier seeds with it.
      const hasFailure = attempts.some(({ result }) => result.validity === "invalid");
      if (context.cutoff?.cause === undefined || !hasFailure) throw error;
      return undefined;
    });
    if (run === undefined) break;
    const { validity, vacuous, reached } = run.result;
    const result = {
      ...resultOf(run),
      seed: input.seed as number,
      vacuous,
      reached,
      found: checkersSaying("invalid", run.result),
      undecided: checkersSaying("unknown", run.result),
      failure: failureOf(run.result),
    };
    const kept = "report" in run && {
      kept: { plan: run.plan, result: run.result, report: run.report, repeat: run.repeat },
    };
    attempts.push({
      result: { ...result, ...kept },
      observed: task.guided ? observe(String(input.workload), run) : undefined,
    });
    if (task.stopsAt.includes(validity)) break;
  }
  return attempts;
}
