/** The runs of a sweep over all pairs of faults. */

import type { PlanInput } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Registry } from "../../registry.ts";
import { excusingAllBut } from "../../run/fault-schedule.ts";
import { requireRunnable, resolve, resolveAll } from "../../run/resolve.ts";
import { type PairRun, pairRuns } from "../../search/pairs.ts";
import { LIMITS } from "../../settings/limits.ts";

/** Together these workloads cover single keys, transactions, watches, leases and locks. */
const WORKLOADS = ["register", "watch", "lock", "append", "registry", "kv"] as const;
export const RUNS_PER_PAIR = WORKLOADS.length;
/** All runs are planned before the first is made. */
/**
 * The runs for all pairs of the faults that `input` names, or else of all that a correct system survives.
 * Throws UsageError.
 */
export function planPairs(
  input: PlanInput,
  { first, count }: { readonly first: number; readonly count: number },
  project: Registry,
): readonly PairRun[] {
  if (input.script !== undefined)
    throw new UsageError("--pairs: a script starts its own faults; leave one of the two out");
  if (count > LIMITS.runsPerPair)
    throw new UsageError(
      `--trials: with --pairs it counts the runs of each pair; at most ${LIMITS.runsPerPair}`,
    );
  const runnable = (change: PlanInput): boolean => {
    try {
      requireRunnable({ ...input, ...change }, project);
      return true;
    } catch (error) {
      if (error instanceof UsageError) return false;
      throw error;
    }
  };
  const { rows } = resolveAll({ ...input, faults: [], swarm: false }, project).faultTable({ thorough: true });
  // Naming a fault may change the plan, and so its table: a stand-in gives way to the real server, for example.
  const possible = rows.map(({ general }) => general).filter(({ name }) => runnable({ faults: [name] }));
  const chosen = possible
    .filter(({ name, destructive, isOptIn }) => input.faults?.includes(name) ?? !(destructive || isOptIn))
    .map((fault) => (possible.some(({ name }) => name === fault.provokedBy) ? fault : { name: fault.name }));
  if (chosen.length < 2)
    throw new UsageError("--pairs needs at least two faults; name more, or leave --faults out");
  const apt = input.workload === undefined ? WORKLOADS.filter((workload) => runnable({ workload })) : [];
  // Each run has only the two faults of its pair.
  return pairRuns(excusingAllBut([], input), {
    faults: chosen,
    workloads: apt.length > 0 ? apt : [resolve(input, project).workload],
    runsPerPair: count,
    firstSeed: first,
    drawn: (each) => resolve(each, project).faults,
  });
}
