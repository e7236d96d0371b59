/**
 * Shrinks a failing simulated run: to a guessed script or a short run first, then to a simpler configuration (descend),
 * to a script of its calls, from which all unneeded calls are removed (ddmin), and at last to plainer values and rounder
 * times. Every step is a run that was seen to fail with one of the signatures that the first run had.
 */

import { EXPECTATIONS } from "../history/step-calls.ts";
import type { Plan } from "../plan.ts";
import { UsageError } from "../usage-error.ts";
import { type Failure, failuresOf } from "./failure.ts";
import { finish } from "./finish.ts";
import { guessByRoles, restoreSettings, takeCalls } from "./guesses.ts";
import { Rounds } from "./rounds.ts";
import { joined, scriptOf, sizeOf } from "./script.ts";
import { callsOf, READABLE, Shrinking, type ShrinkOptions } from "./shrinking.ts";
import { sizeOfSteps, thinSteps } from "./steps.ts";

export type { ShrinkOptions };

/** The result of {@link shrink}. */
export interface Shrunk {
  readonly plan: Plan;
  readonly failure: Failure;
  /** The size of the plan's run, even if the budget ended before the plan became a script. */
  readonly size: ReturnType<typeof sizeOf>;
  /** How many runs the search took. */
  readonly runs: number;
  /** True if the budget ended while calls were still being removed, so that a smaller plan may fail too. */
  readonly isCutShort?: boolean | undefined;
  /** A script by roles that was seen to fail in the same way, without its needless steps. It may be `plan` itself. */
  readonly byRoles?: Plan | undefined;
}

/**
 * Searches for the smallest plan that fails as `plan` does. It rejects with {@link UsageError} if `plan` does not fail.
 *
 * @example
 * const deadline = Date.now() + 10_000;
 * const smallest = await shrink(resolvePlan({ bug: "vote-twice" }), {
 *   run: (plan) => run(assemble(plan), { record() {}, messages: false }),
 *   spent: () => 1 - (deadline - Date.now()) / 10_000,
 * });
 */
export async function shrink(plan: Plan, options: ShrinkOptions): Promise<Shrunk> {
  if (plan.exploredCase !== undefined)
    throw new UsageError("the run is a case of exploring, and minimal as it is; open its report");
  const first = await options.run(plan);
  const failures = failuresOf(first.result);
  const [failure] = failures;
  if (failure === undefined) throw new UsageError("the run has no violation: there is nothing to shrink");
  const sorted = plan.script === undefined ? plan : { ...plan, script: joined([plan.script]) };
  const shrinking = new Shrinking(options, failures, { plan: sorted, run: first, failure });
  const byRoles = await search(shrinking);
  const { plan: smallest, failure: left, run } = shrinking.best;
  const size = smallest.scriptSteps
    ? sizeOfSteps(smallest.scriptSteps)
    : sizeOf(smallest.script ?? scriptOf(run.history, smallest.concurrency, Infinity));
  const { runs, isCutShort } = shrinking;
  return { plan: smallest, failure: left, size, runs: runs.count, isCutShort, byRoles };
}

/** Makes the best run of `shrinking` small. Resolves to a script by roles that fails too, if it has seen one. */
async function search(shrinking: Shrinking): Promise<Plan | undefined> {
  const { plan, options } = shrinking;
  // Without a step, a correct system could miss a result that the script expects.
  if (shrinking.best.run.result.verdicts.some(({ checker }) => checker === EXPECTATIONS))
    return plan.scriptSteps && plan;
  if (plan.scriptSteps !== undefined) {
    await shrinking.controlled(() => thinSteps(shrinking));
    return shrinking.plan;
  }
  if (plan.script !== undefined) {
    await shrinking.controlled(() => finish(shrinking, "given"));
    return undefined;
  }
  const guess = await guessByRoles(shrinking);
  if (options.costly !== true) await new Rounds(shrinking, guess).search();
  else if (guess !== undefined) await takeCalls(shrinking, guess);
  const isReduced = options.costly !== true && callsOf(shrinking.plan) <= READABLE;
  await shrinking.controlled(() => finish(shrinking, isReduced ? "reduced" : "raw"));
  if (guess !== undefined) await restoreSettings(shrinking, plan);
  return guess?.plan;
}
