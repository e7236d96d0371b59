/** `faultline sweep --pairs`: which runs it makes, and what it says of them. */

import type { PlanInput } from "../../core/plan.ts";
import { type Pair, type PairCoverage, type PairRun, pairRuns } from "../../core/search/pairs.ts";
import { UsageError } from "../../core/usage-error.ts";
import { counted } from "../../reports/html/format.ts";
import { resolve } from "../run/resolve.ts";
import { project } from "./project.ts";

/** Between them they have single keys, transactions, watches, leases and locks. */
const WORKLOADS = ["register", "watch", "lock", "append", "registry", "kv"] as const;
export const RUNS_PER_PAIR = WORKLOADS.length;
/** All runs are planned before the first is made. */
const MOST_RUNS_PER_PAIR = 200;
/** Pairs that a line names. */
const NAMED = 8;

/**
 * The runs for all pairs of the faults that `input` names, or else of all that a correct system survives. `require`
 * throws UsageError for what cannot be run, and so does this.
 */
export function planPairs(
  input: PlanInput,
  { first, count }: { readonly first: number; readonly count: number },
  require: (input: PlanInput) => void,
): readonly PairRun[] {
  if (input.script !== undefined)
    throw new UsageError("--pairs: a script starts its own faults; leave one of the two out");
  if (count > MOST_RUNS_PER_PAIR)
    throw new UsageError(
      `--seeds: with --pairs it counts the runs of each pair; at most ${MOST_RUNS_PER_PAIR}`,
    );
  const runnable = (change: PlanInput): boolean => {
    try {
      require({ ...input, ...change });
      return true;
    } catch (error) {
      if (error instanceof UsageError) return false;
      throw error;
    }
  };
  const possible = project().faults.filter(({ name }) => runnable({ faults: [name] }));
  const chosen = possible
    .filter(({ name, destructive }) => input.faults?.includes(name) ?? destructive !== true)
    .map((fault) => (possible.some(({ name }) => name === fault.provokedBy) ? fault : { name: fault.name }));
  if (chosen.length < 2)
    throw new UsageError("--pairs needs at least two faults; name more, or leave --faults out");
  const apt = input.workload === undefined ? WORKLOADS.filter((workload) => runnable({ workload })) : [];
  return pairRuns(input, {
    faults: chosen,
    workloads: apt.length > 0 ? apt : [resolve(input, project()).workload],
    runsPerPair: count,
    firstSeed: first,
    drawn: (each) => resolve(each, project()).faults,
  });
}

/** Lines. */
export function tellPairs({ pairs, unknown, apart }: PairCoverage): string {
  const line = (some: readonly Pair[], what: string): string => {
    const names = some.slice(0, NAMED).map((pair) => pair.join("+"));
    return some.length === 0
      ? ""
      : `  ${some.length} ${what}: ${names.join(", ")}${some.length > NAMED ? ", …" : ""}\n`;
  };
  return (
    `${counted(pairs, "pair")} of faults, ${pairs - unknown.length - apart.length} with a valid run in which both took effect\n` +
    line(apart, "in whose valid runs at most one did") +
    line(unknown, "without a valid run")
  );
}
