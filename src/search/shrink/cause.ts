/**
 * Experiments on a shrunk run in the simulator: which faults it needs, and when its failure became inevitable.
 *
 * Each is a future of the run (see futures.ts), and few of them serve both questions. A future has none of the script's
 * faults that have not begun yet, so the moments on both sides of the last fault compare runs without it and with it.
 * No future begins while a fault has yet to take effect, since that future would still have the fault ahead.
 */

import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import type { Cause, FaultEvidence } from "../../../core/result/cause.ts";
import { sameFailure } from "../../../core/result/failure.ts";
import { FEWEST } from "../../../core/result/futures.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { injectedBy, injectedIn, joined, withoutInjections } from "../../../core/script/recorded.ts";
import { compare, remembering, type Source } from "./comparison.ts";
import { Curve, provedAt } from "./futures.ts";
import { lacking } from "./kills.ts";
import { onsetsIn } from "./onsets.ts";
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
  const fails = remembering(async (varied: Plan) => {
    const tried = await experiment(varied);
    return tried && sameFailure([failure], tried.result) !== undefined;
  });
  const injections = joined([plan.script ?? []]).filter((call) => injectedBy(call) !== undefined);
  const proved = provedAt(run, failure);
  const onsets = onsetsIn(run, injections, proved);
  const isPending = (at: number): boolean => onsets.some(({ from, until }) => from < at && at <= until);
  const last = onsets.findLast(({ from }) => !isPending(from));
  const settled = onsets.reduce((latest, { until }) => Math.max(latest, until), 0);
  const relevant = last === undefined ? [0] : [settled + INSTANT, last.from];
  const curve = new Curve([...relevant, proved, 0], async (future) => {
    if (isPending(future.at)) return undefined;
    // A call of the nemesis waits for the one before it, so it may begin later than the script says.
    const isLater = (call: ScriptedCall): boolean =>
      (onsets[injections.indexOf(call)]?.from ?? Infinity) >= future.at;
    return fails({ ...withoutInjections(plan, isLater), future });
  });
  const faults: FaultEvidence[] = [];
  // The faults take turns, so that none is left without runs when the budget ends.
  const testFaults = async (most: number): Promise<void> => {
    for (let runs = 1; runs <= most; runs++)
      for (const [i, fault] of injectedIn(plan, run.result).entries()) {
        const first = injections.find((call) => injectedBy(call) === fault);
        const at = (varied: Plan): number => (first ? first.at + (varied === plan ? INSTANT : 0) : 0);
        const futures: Source = (varied, n) => fails({ ...varied, future: { at: at(varied), seed: n + 1 } });
        const change = { from: plan, to: lacking(plan, fault) };
        faults[i] = { fault, ...(await compare(change, futures, { with: { runs }, without: { runs } })) };
      }
  };
  await testFaults(FEWEST);
  // The calls of a service show the moment. Futures cannot be free of a fault that is not in the script, or that keeps hitting.
  if (plan.services !== undefined || onsets.length > injections.length || isPending(proved)) {
    if (faults.some(({ isNeeded }) => !isNeeded)) await testFaults(FUTURES);
    return { faults };
  }
  await curve.fill(FEWEST, relevant);
  await curve.fill(1);
  await curve.bisect(FEWEST, Math.max(2 * INSTANT, proved / 256));
  await curve.fill(FEWEST);
  await testFaults(FUTURES);
  await curve.fill(FUTURES);
  const { moments } = curve;
  return { faults, ...(moments.length > 1 && { futures: { proved, moments } }) };
}
