/** What a search learns from a run, as JSON. */

import { z } from "zod";
import { Clocks } from "../../../core/cluster/waits.ts";
import { injectedIn } from "../../../core/history/fault-spans.ts";
import { numberOr, ValiditySchema } from "../../../core/result/schemas.ts";
import { RunResultFields } from "../../../core/result.ts";
import type { Run } from "../../../core/runner/run.ts";
import { isInferred } from "../../../core/runner/store/leaders.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { lowerMedian } from "../../../core/statistics.ts";
import { periodsWithoutMajority } from "../../../core/timeline/majority.ts";
import { loadPeriods, overlapWith } from "../../../core/timeline/periods.ts";
import { overtakenCommitsIn } from "../../../nemesis/dependency/slow-commit.ts";
import { electionsAmong } from "../../../reports/explain/leadership.ts";
import { leadersIn, lossesOfLeader } from "../../metrics/leaders.ts";
import { resultOf, TrialResultFields } from "../trial.ts";
import { Cost } from "./cost.ts";
import { featuresOf } from "./features.ts";
import { Unreached, unreachedOf } from "./unreached.ts";

export const ObservationFields = z.object({
  ...TrialResultFields.shape,
  ...RunResultFields.pick({ rounds: true }).shape,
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
    .readonly(),
  workload: z.string(),
  /** The executor adds the CPU time, which includes that of storing a failure. */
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
  /** How many held SQL commits were overtaken by a later write, which was then followed by a read. */
  overtakenCommits: z.number().exactOptional(),
  cost: Cost.exactOptional(),
});
/** What a hunt learns from a run. */
export interface Observation extends Readonly<z.infer<typeof ObservationFields>> {}
export const Observation: z.ZodType<Observation> = ObservationFields;

export function observe(
  workload: string,
  run: Run & { readonly cost?: Cost },
  log?: Iterable<string>,
): Observation {
  const { reached, rounds } = run.result;
  const overtakenCommits = overtakenCommitsIn(run.trace);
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
    ...(overtakenCommits > 0 && { overtakenCommits }),
    ...(run.cost && { cost: run.cost }),
    verdicts: run.result.verdicts.map(({ checker, validity, checked }) => ({ checker, validity, checked })),
    successes: Object.fromEntries(successes),
    points: Object.keys(reached),
    features: featuresOf(workload, run, log),
    ...(run.coverage && { unreached: unreachedOf(run.coverage) }),
  };
}

/**
 * How many leaders were elected after the run's first fault, and the median time from the loss of a leader until such an
 * election. A hunt has no probes, and needs this time only to choose the length of its faults.
 */
export function failoversIn(run: Run): { elections: number; failoverSeconds?: number } {
  const [faults, leaders] = [injectedIn(run.history), leadersIn(run)];
  const elections = electionsAmong(leaders).filter((time) => time > (faults[0]?.from ?? Infinity));
  // Asking the nodes may find a leader long after its election, such as when the next fault is aimed.
  const found = leaders.flatMap(({ from, end, isElected }) =>
    end === "fell silent" && !isElected ? from : [],
  );
  const withoutMajority = periodsWithoutMajority(run.history, faults);
  const lengths = lossesOfLeader(run, leaders, faults).flatMap(({ from }) => {
    const until = elections.find((time) => time > from) ?? Infinity;
    const isOwn =
      until < (faults.find((next) => next.from > from)?.from ?? loadPeriods(run.history)[0]?.until ?? 0);
    const isClear =
      isOwn && !found.includes(until) && overlapWith(withoutMajority, { from, until }).length === 0;
    return isClear ? (until - from) / SECOND : [];
  });
  return {
    elections: elections.length,
    ...(lengths.length > 0 && { failoverSeconds: lowerMedian(lengths) }),
  };
}
