/** The trial of a scenario in a suite: as many runs of its right form as `faultline repro` makes before its hunt. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { injectionsOf } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { sumOf } from "../../../core/statistics.ts";
import { Rate } from "../../findings/reproducer.ts";
import { type Repetition, runRegression } from "../../scenarios/runner.ts";
import { passedInWords, withVariation } from "../../scenarios/words.ts";
import type { TrialKind } from "../executor/executor.ts";
import { runMetered } from "../observation/cost.ts";
import type { Attempt, Kept } from "./trial.ts";
import { attemptOf, keptOf } from "./trial-kind.ts";

export interface ScenarioTask extends Repetition {
  readonly plan: PlanInput;
  /** The trial's seed. The plan itself always runs, and this chooses its other seeds and timings. */
  readonly seed: number;
}

/** The result of the run that decided, with the plan of that run. */
export type Decided<Result extends Attempt> = Result & { readonly plan: PlanInput };

/** How many variations each seed has to itself, and after how many seeds they repeat. */
const VARIATIONS = 1_000;
const SEEDS = 1e9;

async function tryScenario<R extends Run, Result extends Attempt>(
  { plan, seed, ...repetition }: ScenarioTask,
  run: (plan: PlanInput) => Promise<R>,
  resultOf: (run: R, plan: PlanInput) => Result,
): Promise<Decided<Result>> {
  let [runs, injections, operations, virtualSeconds] = [0, 0, 0, 0];
  const outcome = await runRegression(plan, repetition, {
    first: VARIATIONS * (seed % SEEDS),
    async run(each) {
      const made = await run(each);
      runs++;
      injections += sumOf(made.result.faults.map(injectionsOf));
      operations += made.result.counts.operations;
      virtualSeconds += made.result.counts.virtualSeconds;
      return made;
    },
  });
  const result = resultOf(outcome.run, outcome.plan);
  const counts = { ...result.counts, operations, virtualSeconds };
  const decided = { ...result, plan: outcome.plan, counts, runs, injections };
  if (outcome.code === 1) return { ...decided, summary: withVariation(result.summary, outcome.variation) };
  return {
    ...decided,
    validity: outcome.code === 0 ? "valid" : "unknown",
    summary: passedInWords(outcome.presence),
  };
}

export const scenarioTrial: TrialKind<ScenarioTask, Decided<Attempt>> = {
  name: "scenario",
  task: (plan) =>
    z.object({
      plan,
      rate: Rate.optional(),
      varyTimings: z.boolean().optional(),
      anomalies: z.array(z.string()).default([]),
      seed: z.int().min(0),
    }),
  run: (task, context) =>
    tryScenario(
      task,
      async (plan) => {
        const run = await runMetered(plan, context);
        return run.result.cutShort ? context.keep(plan, run) : run;
      },
      (run, plan) => ("directory" in run ? keptOf(run) : attemptOf(run, plan)),
    ),
};

/** The same trial on a real cluster. */
export const realScenarioTrial: TrialKind<ScenarioTask, Decided<Kept>> = {
  ...scenarioTrial,
  name: "scenario-real",
  isSerial: () => true,
  run: (task, { keep }) => tryScenario(task, (plan) => keep(plan), keptOf),
};
