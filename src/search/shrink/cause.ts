/**
 * Experiments on a shrunk run in the simulator: which faults it needs, and when its failure became inevitable.
 *
 * Each is a future of the run (see futures.ts), and few of them serve both questions. A future has none of the script's
 * faults that have not begun yet, so the moments on both sides of the last fault compare runs without it and with it.
 */

import type { Plan } from "../../../core/plan.ts";
import type { Cause } from "../../../core/result/cause.ts";
import { type Failure, sameFailure } from "../../../core/result/failure.ts";
import { FEWEST } from "../../../core/result/futures.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { Curve, provedAt } from "./futures.ts";
import {
  counting,
  evidenceOf,
  injectedBy,
  injectedIn,
  NO_RUNS,
  withoutFault,
  withoutInjections,
} from "./needed-faults.ts";
import type { Found } from "./shrinking.ts";

/** How many futures are run from each moment, if the budget allows. */
const FUTURES = 10;
/** The resolution of the report's times, in seconds. */
const INSTANT = 0.001;

/** Runs a plan in the simulator; undefined if the budget does not allow it. */
export type Experiment = (plan: Plan) => Promise<Run | undefined>;

/** The most relevant runs come first, so the budget can end at any time. */
export async function experimentOn(
  { plan: shrunk, run, failure }: Found,
  experiment: Experiment,
): Promise<Pick<Cause, "faults" | "futures">> {
  // No call is made before the cluster is ready, whatever its time in the script.
  const ready = (run.result.phases.load ?? 0) / SECOND;
  const script = shrunk.script?.map((call) => ({ ...call, at: Math.max(call.at, ready) }));
  const plan = { ...shrunk, ...(script && { script }) };
  const fails = remembering(experiment, failure);
  const injections = plan.script?.filter((call) => injectedBy(call) !== undefined) ?? [];
  const proved = provedAt(run, failure);
  const last = injections.findLast(({ at }) => at < proved)?.at;
  const relevant = last === undefined ? [0] : [last + INSTANT, last];
  const curve = new Curve([...relevant, proved, 0], (future) =>
    fails({ ...withoutInjections(plan, ({ at }) => at >= future.at), future }),
  );
  const arms = injectedIn(plan, run.result).map((fault) => {
    const first = injections.find((call) => injectedBy(call) === fault);
    return { fault, at: first?.at ?? 0, step: first ? INSTANT : 0, with: NO_RUNS, without: NO_RUNS };
  });
  const compare = async (runs: number): Promise<void> => {
    for (let seed = 1; seed <= runs; seed++)
      for (const arm of arms.filter(({ without }) => without.runs < seed)) {
        const { fault, at, step } = arm;
        arm.with = counting(arm.with, await fails({ ...plan, future: { at: at + step, seed } }));
        arm.without = counting(
          arm.without,
          await fails({ ...withoutFault(plan, fault), future: { at, seed } }),
        );
      }
  };
  const faults = () => arms.map((arm) => evidenceOf(arm.fault, arm.with, arm.without));
  await compare(FEWEST);
  // The calls of a service show the moment.
  if (plan.services !== undefined) {
    if (faults().some(({ isNeeded }) => !isNeeded)) await compare(FUTURES);
    return { faults: faults() };
  }
  await curve.fill(FEWEST, relevant);
  await curve.fill(1);
  await curve.bisect(FEWEST, Math.max(2 * INSTANT, proved / 256));
  await curve.fill(FEWEST);
  await compare(FUTURES);
  await curve.fill(FUTURES);
  const { moments } = curve;
  return {
    faults: faults(),
    ...(moments.length > 1 && { futures: { proved, moments } }),
  };
}

/** Tests whether a plan fails in the same way. Results are cached, and a cached one costs no budget. */
function remembering(experiment: Experiment, failure: Failure): (plan: Plan) => Promise<boolean | undefined> {
  const known = new Map<string, boolean>();
  return async (plan) => {
    const key = JSON.stringify(plan);
    const run = known.has(key) ? undefined : await experiment(plan);
    if (run !== undefined) known.set(key, sameFailure([failure], run.result) !== undefined);
    return known.get(key);
  };
}
