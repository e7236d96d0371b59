/** What a finding remembers of the search that found it. The hunt that tests its fix has the same limits. */
import { z } from "zod";
import { isObject } from "../../core/history/json.ts";
import type { PlanInput } from "../../core/plan.ts";
import { playedFaults } from "../../core/script/play.ts";

const count = z.int().min(0).default(0);

export const FoundBy = z.strictObject({
  cases: count.describe("how many cases the search that found the bug ran"),
  trials: count.describe("how many random runs that search made"),
  /** In a record, they have not passed the gate. */
  limits: z
    .record(z.string(), z.unknown())
    .default({})
    .describe("the plan fields that the user gave that search, such as `nodes`; the hunt keeps them"),
});
export type FoundBy = z.infer<typeof FoundBy>;

/** The fields that name what runs and where, or that belong to a single run. They limit no search. */
const NO_LIMITS: readonly string[] = [
  ...["version", "system", "workload", "bug", "place", "ssh", "docker"],
  ...["seed", "bootSeed", "future", "branches", "swarm", "failFast", "measuredLoad"],
  ...["script", "scriptSteps", "faultSchedule", "exploredCase"],
];
/** The fields of a single plan that a hunt has to keep too. Its other fields may have been drawn, or shrunk. */
const OF_ONE_PLAN: readonly string[] = ["nodes", "target", "maxFaultDuration", "addons", "linuxPrograms"];

/** The limits in what a user gave a search. The faults and the load of a script say nothing about other runs. */
export function limitsOf(given: PlanInput): PlanInput {
  const isScripted = playedFaults(given) !== undefined || given.exploredCase !== undefined;
  return fieldsOf(
    given,
    (field, value) =>
      !NO_LIMITS.includes(field) && (!isScripted || isObject(value) || OF_ONE_PLAN.includes(field)),
  );
}

/** Stands in for the search behind a single run, or behind a finding of an earlier release. */
export function assumedFor(plan: PlanInput): FoundBy {
  // The number of nodes of a service follows from its replicas.
  const isKept = (field: string): boolean =>
    OF_ONE_PLAN.includes(field) && (field !== "nodes" || plan.services === undefined);
  return { cases: 0, trials: 0, limits: fieldsOf(plan, isKept) };
}

/** The plan without its groups of settings, such as the options of its system. */
export function withoutGroups(plan: PlanInput): PlanInput {
  return fieldsOf(plan, (_, value) => !isObject(value));
}

function fieldsOf(plan: PlanInput, isKept: (field: string, value: unknown) => boolean): PlanInput {
  return Object.fromEntries(
    Object.entries(plan).filter(([field, value]) => value !== undefined && isKept(field, value)),
  );
}
