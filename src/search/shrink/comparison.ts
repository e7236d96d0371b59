/** Asks what a failure needs: runs of a plan are compared with runs of the same plan after one change. */

import type { Plan } from "../../../core/plan.ts";
import type { Comparison, Tally } from "../../../core/result/cause.ts";
import { pValue } from "../../../core/statistics.ts";
import { UsageError } from "../../../core/usage-error.ts";

/** The significance level: 0.05, and a little more for rounding. */
const CHANCE = 0.051;

/** Whether a run has failed. An unclear run does not count. Nor does an excluded one, but another run takes its place. */
export type Outcome = boolean | "unclear" | "excluded";

/** Runs a plan with the seed or future at this position. It resolves to undefined if the time is used up. */
export type Source<P = Plan> = (plan: P, position: number) => Promise<Outcome | undefined>;

/** A plan gets this many `runs`, unless so many `failures` or `passes` come first. */
export type Limit = { readonly runs: number; readonly failures?: number; readonly passes?: number };

export async function tally<P>(plan: P, source: Source<P>, limit: Limit): Promise<Tally> {
  const { runs: most, failures = Infinity, passes = Infinity } = limit;
  let [runs, failed, excluded] = [0, 0, 0];
  for (
    let i = 0;
    i < most + Math.min(excluded, 2 * most) && failed < failures && runs - failed < passes;
    i++
  ) {
    const outcome = await source(plan, i);
    if (outcome === undefined) break;
    if (outcome === "excluded") excluded++;
    else if (outcome !== "unclear") [runs, failed] = [runs + 1, failed + Number(outcome)];
  }
  return { runs, failed };
}

/** Tallies a plan, and then its changed form. A change that is refused, such as a partition of one node, gets no runs. */
export async function compare<P>(
  change: { readonly from: P; readonly to: P },
  source: Source<P>,
  budget: { readonly with?: Limit; readonly without: Limit },
): Promise<Comparison> {
  const having = await tally(change.from, source, budget.with ?? { runs: 0 });
  const without = await tally(change.to, source, budget.without).catch((error: unknown) => {
    if (error instanceof UsageError) return { runs: 0, failed: 0 };
    throw error;
  });
  const chance = pValue({ times: 0, tries: without.runs }, { times: having.failed, tries: having.runs });
  return { with: having, without, isNeeded: without.failed === 0 && chance < CHANCE };
}

/** Remembers each answer except undefined, so that several comparisons share their runs at no cost. */
export function remembering<Args extends unknown[], T>(ask: (...args: Args) => Promise<T>): typeof ask {
  const known = new Map<string, T>();
  return async (...args) => {
    const key = JSON.stringify(args);
    return known.set(key, known.get(key) ?? (await ask(...args))).get(key) as T;
  };
}
