/** One trial of a hunt: a plan in, JSON out. It keeps no state, so any thread or machine can run it. */

import { z } from "zod";
import { Clocks } from "../../../core/cluster/waits.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { numberOr, ValiditySchema } from "../../../core/result/schemas.ts";
import { RunResultFields } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { isInferred } from "../../../core/runner/store/leaders.ts";
import { locationOf } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import { isDeterministic } from "../../registry.ts";
import { notRepeated } from "../../run/repeatability.ts";
import type { TrialContext, TrialKind } from "../executor/executor.ts";
import { Breakdown, breakdown, resultOf, TrialResultFields } from "../trial.ts";
import { type Allowance, Cost, runMetered } from "./cost.ts";
import { Draft } from "./draft.ts";
import { featuresOf } from "./features.ts";
import { failoversIn, hasFailedOver } from "./strategies/failovers.ts";
import { Unreached, unreachedOf } from "./unreached.ts";

export interface HuntTask {
  readonly plan: PlanInput;
  /** The strategy that proposed it. Missing in the journals of earlier releases. */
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

export const ObservationFields = z.object({
  ...TrialResultFields.shape,
  ...RunResultFields.pick({ rounds: true }).shape,
  /** Missing in the journals of earlier releases. */
  verdicts: z
    .array(
      z
        .object({
          checker: z.string(),
          validity: ValiditySchema,
          /** How many items were checked. With 0, the verdict cannot be valid. */
          checked: numberOr(0).default(0),
        })
        .readonly(),
    )
    .readonly()
    .exactOptional(),
  /** Both are missing before release 0.8. The CPU time includes that of storing a failure. */
  workload: z.string().exactOptional(),
  cpuSeconds: z.number().exactOptional(),
  /** For each function, how often it succeeded. */
  successes: z.record(z.string(), z.number()).readonly(),
  points: z.array(z.string()).readonly(),
  features: z.array(z.number()).readonly(),
  /** The code of guests that did not run. */
  unreached: Unreached.exactOptional(),
  clocks: Clocks.exactOptional(),
  /** Another node took over while a leader was cut off. */
  hasFailedOver: z.boolean().exactOptional(),
  /** The system names no leader, but has shown one. */
  hasInferredLeader: z.boolean().exactOptional(),
  /** For a real or dense run: how many leaders were elected after the first fault, and the median time of a failover. */
  elections: z.number().exactOptional(),
  failoverSeconds: z.number().exactOptional(),
  cost: Cost.exactOptional(),
  /** Only in journals of release 0.3.0: "used" if it began at a copy of the nodes' files. */
  snapshot: z.unknown().exactOptional(),
  /** Only in journals of release 0.4.0: "used" if it began at a snapshot of the running system. */
  branching: z.unknown().exactOptional(),
});
/** What a hunt learns from a run. */
export interface Observation extends Readonly<z.infer<typeof ObservationFields>> {}
export const Observation: z.ZodType<Observation> = ObservationFields;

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
export function asRun(
  given: HuntTask,
  { rounds, snapshot }: Pick<Observation, "rounds" | "snapshot">,
): HuntTask {
  const task = snapshot === "used" ? restarted(given) : given;
  const { plan, draft } = task;
  if (rounds === undefined || draft.size === undefined) return task;
  const size = { ...draft.size, rounds: rounds.run };
  return { ...task, plan: { ...plan, roundsPerBoot: rounds.run }, draft: { ...draft, size } };
}

/** The task as release 0.3.0 ran it on a copy of the nodes' files. */
export function restarted<Task extends Pick<HuntTask, "plan" | "draft">>(task: Task): Task {
  return {
    ...task,
    plan: { ...task.plan, beginsAtSnapshot: true },
    draft: { ...task.draft, isRestored: true },
  };
}

async function simulated(task: HuntTask, context: TrialContext): Promise<Observation> {
  const { plan, draft, known, allowance, isEstimated } = task;
  const first = await runMetered(plan, { ...context, isEstimated }, allowance);
  const seen = {
    ...observe(draft.workload, first),
    ...(draft.failoverRatio !== undefined && failoversIn(first)),
    ...(draft.target !== undefined && { hasFailedOver: hasFailedOver(first, draft.target) }),
  };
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

export function observe(
  workload: string,
  run: Run & { readonly cost?: Cost },
  log?: Iterable<string>,
): Observation {
  const { reached, rounds } = run.result;
  const successes = new Map<string, number>();
  for (const { f, type } of run.history.client)
    successes.set(f, (successes.get(f) ?? 0) + (type === "ok" ? 1 : 0));
  return {
    ...resultOf(run),
    workload,
    ...(rounds && { rounds }),
    ...(run.clocks && Object.values(run.clocks).flat().length > 0 && { clocks: run.clocks }),
    ...(run.trace.some(isInferred) && { hasInferredLeader: true }),
    ...(run.result.counts.events === 0 && failoversIn(run)),
    ...(run.cost && { cost: run.cost }),
    verdicts: run.result.verdicts.map(({ checker, validity, checked }) => ({ checker, validity, checked })),
    successes: Object.fromEntries(successes),
    points: Object.keys(reached),
    features: featuresOf(workload, run, log),
    ...(run.coverage && { unreached: unreachedOf(run.coverage) }),
  };
}

function isNew({ violations }: Pick<Observation, "violations">, known: readonly string[]): boolean {
  return violations.some((each) => !known.includes(kindOf(each)));
}
