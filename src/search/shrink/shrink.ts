/**
 * Shrinks a failing simulated run to a small script by roles, if one fails. Otherwise it goes to a short run, to a simpler
 * configuration (descend), to a script of its calls without the unneeded ones (ddmin), and at last to plainer values and
 * roles. Every step is a run that was seen to fail with one of the signatures that the first run had.
 */

import { faultSpans } from "../../../core/history/fault-spans.ts";
import { EXPECTATIONS } from "../../../core/history/step-calls.ts";
import type { Plan } from "../../../core/plan.ts";
import { type Failure, failuresOf, LIVENESS, shows } from "../../../core/result/failure.ts";
import type { RunResult } from "../../../core/result.ts";
import { withOptionalSteps } from "../../../core/script/outcomes.ts";
import { playOf, sizeOf } from "../../../core/script/play.ts";
import { joined, scriptOf } from "../../../core/script/recorded.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { thinSteps } from "./by-roles.ts";
import { castInRoles } from "./casting.ts";
import { endingFault } from "./ending.ts";
import { finish, minimize } from "./finish.ts";
import { firstFailingGuess } from "./guesses.ts";
import { cutsPower, withKills } from "./kills.ts";
import { Rounds } from "./rounds.ts";
import {
  callsOf,
  type Found,
  READABLE,
  SEEDS,
  Shrinking,
  type ShrinkOptions,
  THINNED,
  TOLERABLE,
} from "./shrinking.ts";
import { withoutUnprovenLoss } from "./unproven-loss.ts";

export type { ShrinkOptions };

/**
 * The shares of the budget after which the guesses end, and after which a costly script is given roles. A run with many
 * faults has often needed several, which no guess has, so its remaining guesses come last.
 */
const SHARES = { guesses: 0.6, ifDense: 0.1, timed: 0.75 };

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
  /**
   * A plan that failed in the same way, and whose script names nodes by their roles, such as the leader. Steps that the
   * failure does not need are removed. This plan may be the same as `plan`.
   */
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
  const original = { plan: sorted, run: first, failure };
  const shrinking = new Shrinking(options, failures, original);
  const byRoles = await search(shrinking);
  const { plan: found, failure: left, run } = await withoutUnprovenLoss(shrinking, original);
  // The positions of the first run's missed steps are those of the unsorted script.
  const smallest = withOptionalCalls(found === sorted ? plan : found, run.result);
  const script = smallest.script ?? scriptOf(run.history, smallest.concurrency, Infinity);
  const isLoaded = smallest.scriptSteps?.some(({ load }) => load);
  const size = {
    ...sizeOf({ ...smallest, script }),
    ...(isLoaded && { operations: run.history.client.length }),
  };
  const { runs, isCutShort } = shrinking;
  return { plan: smallest, failure: left, size, runs: runs.count, isCutShort, byRoles };
}

/** A failure does not need the calls at fixed times that did not happen in its run, so a pass does not need them either. */
function withOptionalCalls(plan: Plan, { missedSteps }: RunResult): Plan {
  if (plan.script === undefined || playOf(plan).kind !== "calls") return plan;
  return { ...plan, script: joined([withOptionalSteps(plan.script, missedSteps)]) };
}

/** Makes the best run of `shrinking` small. Resolves to a script by roles that fails too, if it has seen one. */
async function search(shrinking: Shrinking): Promise<Plan | undefined> {
  const { plan, options } = shrinking;
  // Without a step, a correct system could miss a result that the script expects.
  if (shrinking.best.run.result.verdicts.some(({ checker }) => checker === EXPECTATIONS))
    return plan.scriptSteps && plan;
  if (plan.scriptSteps !== undefined) {
    await thinSteps(shrinking);
    return shrinking.plan;
  }
  const byRoles = await (options.costly === true ? searchCostly(shrinking) : searchCheap(shrinking));
  await preferKills(shrinking, byRoles);
  return byRoles;
}

/** A script by roles has had its kills tried while it was thinned. */
async function preferKills(shrinking: Shrinking, byRoles: Plan | undefined): Promise<void> {
  const { plan, options } = shrinking;
  if (plan.scriptSteps !== undefined || !cutsPower(plan)) return;
  shrinking.allowed = 1;
  shrinking.renewPatience();
  if (await shrinking.acceptAny(withKills(plan), options.costly === true ? 1 : SEEDS)) return;
  if (byRoles && !cutsPower(byRoles)) await shrinking.accept(byRoles);
}

async function searchCheap(shrinking: Shrinking): Promise<Plan | undefined> {
  const { plan } = shrinking;
  if (plan.script === undefined) {
    const rounds = new Rounds(shrinking);
    const guess = await firstFailingGuess(shrinking, SHARES.guesses);
    if (guess && shrinking.isRenamed(guess)) {
      await rounds.search(1);
      if (callsOf(shrinking.plan) > TOLERABLE) return thinned(shrinking, guess);
    } else {
      // A finding is identified by the faults that it needs, so a short run without any is better than a guess with one.
      if (guess && !(guess.plan.faults.length > 0 && (await rounds.failsWithoutFaults())))
        return thinned(shrinking, guess);
      await rounds.search();
    }
  }
  const state = plan.script ? "given" : callsOf(shrinking.plan) <= READABLE ? "reduced" : "raw";
  await shrinking.controlled(() => minimize(shrinking, state).then(() => finish(shrinking)));
  const timed = shrinking.best;
  const cast = await castInRoles(shrinking);
  const byRoles = cast && (await thinned(shrinking, cast));
  // Cheap runs get contrasts, which need fixed times. The calls of a register have few details to contrast.
  if (plan.script !== undefined || plan.workload !== "register") shrinking.best = timed;
  return byRoles;
}

async function searchCostly(shrinking: Shrinking): Promise<Plan | undefined> {
  const { plan, run } = shrinking.best;
  const isDense = faultSpans(run.history).length > TOLERABLE;
  const guess =
    !plan.script && (await firstFailingGuess(shrinking, isDense ? SHARES.ifDense : SHARES.guesses));
  if (guess) return thinned(shrinking, guess);
  const mayCast = shrinking.options.leadersIn !== undefined && plan.services === undefined;
  await minimize(shrinking, plan.script ? "given" : "raw", mayCast ? SHARES.timed : THINNED);
  const timed = shrinking.best;
  let cast = await castInRoles(shrinking);
  if (!plan.script && callsOf(timed.plan) > TOLERABLE) cast ??= await firstFailingGuess(shrinking, THINNED);
  const byRoles = cast && (await thinned(shrinking, cast));
  const { length = Infinity } = byRoles?.scriptSteps ?? {};
  if (byRoles && length <= Math.max(TOLERABLE, callsOf(timed.plan))) return byRoles;
  shrinking.best = timed;
  if (mayCast) shrinking.renewPatience();
  await finish(shrinking);
  return undefined;
}

async function thinned(shrinking: Shrinking, byRoles: Found): Promise<Plan> {
  shrinking.take(byRoles);
  shrinking.keepsName = !shrinking.isRenamed(byRoles);
  shrinking.failures = [byRoles.failure];
  await thinSteps(shrinking);
  const { run, failure } = shrinking.best;
  // An outage after the fault at the end of a run gets another name once that fault is a step.
  const isSpelled = LIVENESS.has(failure.checker) && endingFault(byRoles) !== undefined;
  if (!isSpelled && !shows(run.result, byRoles.failure)) shrinking.take(byRoles);
  return shrinking.plan;
}
