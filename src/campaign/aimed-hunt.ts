/** A hunt that is aimed at a planted bug: a sweep of the workload and plan that are known to expose it. */
import type { Registry } from "../registry.ts";
import { type SweepChoices, type SweepSettings, sweepSettings } from "./sweep/campaign.ts";
import { huntingPlan } from "./zoo/hunt.ts";
import type { BugTarget } from "./zoo/targets.ts";

export const AIMED_SEEDS = 1_000;

/** Throws UsageError. */
export function aimedAt(
  bug: BugTarget,
  { first, budget, seeds = budget === undefined ? AIMED_SEEDS : undefined }: SweepChoices,
  project: Registry,
): SweepSettings {
  return {
    ...sweepSettings(huntingPlan(bug), { first, seeds, budget }, project),
    stopsAt: ["invalid"],
    isAimed: true,
  };
}
