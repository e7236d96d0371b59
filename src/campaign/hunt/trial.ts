/** One trial of a hunt: a plan in, JSON out. It keeps no state, so any thread or machine can run it. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { locationOf } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import { isDeterministic } from "../../registry.ts";
import { notRepeated } from "../../run/repeatability.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { type Allowance, type Played, runMetered } from "../observation/cost.ts";
import { failoversIn, Observation, observe } from "../observation/observation.ts";
import { Breakdown, breakdown } from "../trial.ts";
import { Draft } from "./draft.ts";
import { hasFailedOver } from "./strategies/failovers.ts";

export interface HuntTask {
  readonly plan: PlanInput;
  /** The strategy that proposed it, if one has. */
  readonly strategy?: string | undefined;
  /** How the plan was drawn. */
  readonly draft: Draft;
  /** The kinds of violation for which a run is already stored. */
  readonly known: readonly string[];
  readonly allowance?: Allowance | undefined;
  /** Whether its cost is estimated instead of measured. */
  readonly isEstimated?: boolean | undefined;
  /** The signatures of the violations that the same plan has shown on another real cluster. */
  readonly confirms?: readonly string[] | undefined;
}

export const HuntResult = z.union([Observation, Breakdown]);
export type HuntResult = z.infer<typeof HuntResult>;

export const huntTrial: TrialKind<HuntTask, HuntResult> = {
  name: "hunt",
  reportsCpu: true,
  task: (plan) =>
    z.object({
      plan,
      strategy: z.string().optional(),
      draft: Draft,
      known: z.array(z.string()),
      allowance: z.object({ cpuSeconds: z.number(), seconds: z.number().optional() }).optional(),
      isEstimated: z.boolean().optional(),
      confirms: z.array(z.string()).optional(),
    }),
  run: (task, context) =>
    (isDeterministic(task.plan) ? simulated(task, context) : real(task, context)).catch((error: unknown) => {
      context.cutoff?.signal.throwIfAborted();
      return breakdown(error);
    }),
};

/** The task with the rounds that its allowance has left it, so that its plan alone repeats the run. */
export function asRun(task: HuntTask, { rounds }: Pick<Observation, "rounds">): HuntTask {
  const { plan, draft } = task;
  if (rounds === undefined || draft.size === undefined) return task;
  const size = { ...draft.size, rounds: rounds.run };
  return { ...task, plan: { ...plan, roundsPerBoot: rounds.run }, draft: { ...draft, size } };
}

/** Makes the simulated run of a task, and stores nothing. */
export async function playTask(
  { plan, draft, allowance, isEstimated }: HuntTask,
  context: TrialContext,
): Promise<{ readonly run: Played; readonly seen: Observation }> {
  const run = await runMetered(plan, { ...context, isEstimated }, allowance);
  const seen = {
    ...observe(draft.workload, run),
    ...(draft.failoverRatio !== undefined && failoversIn(run)),
    ...(draft.target !== undefined && { hasFailedOver: hasFailedOver(run, draft.target) }),
  };
  return { run, seen };
}

async function simulated(task: HuntTask, context: TrialContext): Promise<Observation> {
  const { draft, known } = task;
  const { run: first, seen } = await playTask(task, context);
  if (!isNew(seen, known)) return seen;
  const again = await context.keep(asRun(task, seen).plan, first);
  if (!isNew(observe(draft.workload, again), known))
    throw notRepeated(
      again.result,
      `two runs of one plan differ: the first was invalid (${seen.summary}), the second is in ${again.directory.path}`,
    );
  return { ...seen, stored: locationOf(again) };
}

/** A real run cannot be repeated, so it is always recorded, and removed if it shows nothing new. */
async function real({ plan, draft, known }: HuntTask, context: TrialContext): Promise<Observation> {
  const seen: Observation[] = [];
  const kept = await context.keepIf(plan, (run, directory) => {
    seen.push(observe(draft.workload, run, directory.logLines()));
    return isNew(seen[0] as Observation, known);
  });
  return { ...(seen[0] as Observation), ...(kept && { stored: locationOf(kept) }) };
}

function isNew({ violations }: Pick<Observation, "violations">, known: readonly string[]): boolean {
  return violations.some((each) => !known.includes(kindOf(each)));
}
