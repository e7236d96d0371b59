/** A reproducer: a plan that shows a finding, with how often it did so over seeds and timings. */
import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { playOf } from "../../core/script/play.ts";
import { Commit } from "../store/commit.ts";

const count = z.int().min(0);

/** How many runs failed, of those that failed or reached the situation. Without any runs, it was never measured. */
export const Rate = z.object({
  failed: count,
  runs: count,
  commit: Commit.optional(),
  /** Set if the runs differ only in their seeds, because the author of a scenario chose its timings. */
  keepsTimings: z.boolean().optional(),
});
export type Rate = z.infer<typeof Rate>;

export interface Reproducer extends Rate {
  readonly plan: PlanInput;
  /** The passes that other runs of the same campaign have made for it. */
  readonly passes?: number | undefined;
}

/** A plan as a file has it, which has not passed the gate. */
export const StoredPlan = z.record(z.string(), z.unknown());
export type StoredPlan = z.infer<typeof StoredPlan>;

export const StoredReproducer = Rate.extend({ plan: StoredPlan });
export type StoredReproducer = z.infer<typeof StoredReproducer>;

/** The highest chance of missing a bug that is still there. */
const MOST_RISK = 1 / 1_000;
/** A change of the code may make a bug rarer, so no reproducer is trusted to fail more often than this. */
const MOST_SHARE = 1 / 2;
/** The share that is assumed for a plan whose rate was never measured. */
export const ASSUMED_SHARE = 1 / 10;
/** The quantile of the normal distribution for a one-sided confidence of 95 %. */
const Z = 1.645;
/** So many failures leave next to no doubt about a rate. */
const EXACT_FAILURES = 1_000_000;

/** How many passes in a row leave a chance of under one in a thousand that the bug is there. */
export function passesNeeded(rate: Rate): number {
  return Math.ceil(Math.log(MOST_RISK) / Math.log(1 - trustedShareOf(rate)));
}

/** The share of its runs in which a reproducer is trusted to fail while the bug is there. */
export function trustedShareOf(rate: Rate): number {
  return Math.min(MOST_SHARE, lowShareOf(rate));
}

/** The same reproducer, as if it had proved `factor` times less likely to fail. */
export function rarer<Measured extends Rate>(rate: Measured, factor: number): Measured {
  if (factor === 1) return rate;
  return {
    ...rate,
    failed: EXACT_FAILURES,
    runs: Math.ceil((EXACT_FAILURES * factor) / trustedShareOf(rate)),
  };
}

/** The lower end of Wilson's interval. */
function lowShareOf({ failed, runs }: Rate): number {
  if (failed === 0 || runs < failed) return ASSUMED_SHARE;
  const spread = Z * Math.sqrt((failed * (runs - failed)) / runs + (Z * Z) / 4);
  return (failed + (Z * Z) / 2 - spread) / (runs + Z * Z);
}

/** Whether a plan is a script at fixed times, whose seconds and node names belong to one seed of one build. */
export function isTimed(plan: PlanInput): boolean {
  return playOf(plan).kind === "calls";
}
