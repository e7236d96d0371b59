/**
 * A migration may have to take something from a stored plan without which its run is another run. It then says why in the
 * plan's field `unplayable`. Such a plan can be shown, but is never run, since its pass would prove nothing.
 */
import { isObject } from "../../core/history/json.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parsePlan } from "../../systems/plan.ts";
import { currentPlan } from "./migrations/plans.ts";

/** Undefined if the plan can be run. */
export function whyUnplayable(plan: unknown): string | undefined {
  const { unplayable } = Object(plan);
  return typeof unplayable === "string" ? unplayable : undefined;
}

/** Throws UsageError that begins with `source` if there is a reason `why` the plan cannot be run. */
export function requirePlayable(why: string | undefined, source: string): void {
  if (why !== undefined) throw new UsageError(`${source}: ${why}; run a hunt to look for the bug again`);
}

/** The plan of a run directory or a report. Throws UsageError. */
export function parseStoredPlan(
  json: unknown,
  source: string,
): { plan: Plan; unplayable: string | undefined } {
  if (!isObject(json)) return { plan: parsePlan(json, source), unplayable: undefined };
  const { unplayable, ...plan } = currentPlan(json);
  return { plan: parsePlan(plan, source), unplayable: whyUnplayable({ unplayable }) };
}

/** The settings in the plan.json of a run, without defaults. Throws UsageError. */
export function playablePlan(settings: Record<string, unknown>, source: string): Record<string, unknown> {
  const plan = currentPlan(settings);
  requirePlayable(whyUnplayable(plan), source);
  return plan;
}
