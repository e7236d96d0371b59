/** What a finding remembers of the search that found it. The hunt that tests its fix has the same limits. */
import { z } from "zod";
import { isObject } from "../../core/history/json.ts";
import { factsOf, type PlanInput } from "../../core/plan.ts";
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

/** The limits in what a user gave a search. The faults and the load of a script say nothing about other runs. */
export function limitsOf(given: PlanInput): PlanInput {
  const isScripted = playedFaults(given) !== undefined || given.exploredCase !== undefined;
  return fieldsOf(given, (field, value) => {
    const { limitsHunt } = factsOf(field);
    return limitsHunt === "always" || (limitsHunt === "ifGiven" && (!isScripted || isObject(value)));
  });
}

/** Stands in for the search behind a single run, or behind a finding whose search is not known. */
export function assumedFor(plan: PlanInput): FoundBy {
  // The number of nodes of a service follows from its replicas.
  const isKept = (field: string): boolean =>
    factsOf(field).limitsHunt === "always" && (field !== "nodes" || plan.services === undefined);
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
