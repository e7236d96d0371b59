/** How much a command may spend, as flags say it. */
import { availableParallelism } from "node:os";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS } from "../settings/limits.ts";
import { natural, seconds } from "../settings/numbers.ts";

/** What `--budget` and `--steps` say where a bare number of `--budget` is steps. `time` is in seconds. Throws UsageError. */
export function budgetIn({ budget, steps }: { readonly budget?: string; readonly steps?: string }): {
  readonly steps?: number | undefined;
  readonly time?: number;
} {
  if (budget === undefined) return { steps: natural("--steps", steps, 1) };
  if (/^-?[\d.]+$/.test(budget))
    return { steps: natural("--steps", steps, 1) ?? natural("--budget", budget, 1) };
  const time = seconds("--budget", budget);
  if (time <= 0) throw new UsageError(`--budget: ${budget} must be more than 0, such as 10m`);
  return { steps: natural("--steps", steps, 1), time };
}

/** Threads or processes to work on. Throws UsageError. */
export function jobsOf({ jobs }: { readonly jobs?: string }): number {
  const count = natural("--jobs", jobs, 1) ?? availableParallelism();
  if (jobs !== undefined && count > LIMITS.jobs)
    throw new UsageError(`--jobs: ${count} is too many; at most ${LIMITS.jobs}`);
  return count;
}

/** The seconds of `--budget`. Throws UsageError. */
export function timeBudget({ budget }: { readonly budget?: string }): { readonly budget?: number } {
  if (budget === undefined) return {};
  const time = seconds("--budget", budget);
  if (time <= 0) throw new UsageError(`--budget: ${budget} must be more than 0, such as 10m`);
  return { budget: time };
}
