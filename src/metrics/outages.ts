/** The metrics of the probes: outages, failovers and recoveries. */

import { SECOND } from "../../core/runtime/runtime.ts";
import { meanOf, median } from "../../core/statistics.ts";
import {
  type FaultOutage,
  longestOf,
  outagesByFaults,
  recoveriesIn,
  type Wait,
  whyUnprobed,
} from "../../core/timeline/gaps.ts";
import { periodsWithoutMajority } from "../../core/timeline/majority.ts";
import { overlapWith } from "../../core/timeline/periods.ts";
import { isLimitFault } from "../../nemesis/limits.ts";
import { leadersIn, lossesOfLeader } from "./leaders.ts";
import type { MeasuredRun } from "./measured-run.ts";
import type { Sample } from "./metric.ts";

const LATE =
  "Faultline itself sent a probe more than one interval late; use a less busy machine, or raise probeInterval";

export function secondsOf({ from, until }: Wait): number {
  return (until - from) / SECOND;
}

/** `combine` makes one value of the lengths of the waits, in seconds. */
function sampleOf(
  { run, faults }: MeasuredRun,
  waits: readonly Wait[],
  combine: (lengths: readonly number[]) => number | undefined,
): Sample | undefined {
  const unprobed = whyUnprobed(run.history.columns.probes, faults);
  if (unprobed !== undefined) return { missing: unprobed };
  if (waits.length === 0) return undefined;
  if (waits.some(({ isBlurred }) => isBlurred)) return { missing: LATE };
  const value = combine(waits.map(secondsOf)) as number;
  return { value, ...(waits.some(({ isUnfinished }) => isUnfinished) && { isUnfinished: true }) };
}

export function longestOutage(measured: MeasuredRun): Sample | undefined {
  const { gaps } = measured;
  const longest = longestOf(gaps);
  const open = gaps.filter(({ isUnfinished }) => isUnfinished);
  return sampleOf(measured, longest ? [longest, ...open] : [], (lengths) => Math.max(...lengths));
}

export function outagesOfFaults({ gaps, faults }: MeasuredRun): FaultOutage[] {
  return outagesByFaults(gaps, faults);
}

export function meanOutage(measured: MeasuredRun): Sample | undefined {
  return sampleOf(measured, outagesOfFaults(measured), meanOf);
}

/**
 * The whole gaps of the faults that took the leader away and left a majority. They are selected by what each fault did,
 * and not by what followed, so that a missing election cannot drop out.
 */
export function failoversIn(measured: MeasuredRun): Wait[] {
  const { run, faults, gaps } = measured;
  if (gaps.length === 0) return [];
  const losses = lossesOfLeader(run, leadersIn(run), faults);
  const withoutMajority = periodsWithoutMajority(run.history, faults);
  const failovers = outagesOfFaults(measured)
    .filter(({ fault, gap }) => losses.includes(fault) && overlapWith(withoutMajority, gap).length === 0)
    .map(({ gap }) => gap);
  return [...new Set(failovers)];
}

export function medianFailover(measured: MeasuredRun): Sample | undefined {
  return sampleOf(measured, failoversIn(measured), median);
}

/** A limit on a resource that stays until the load ends is a condition of the run, and no fault to recover from. */
export function meanRecovery(measured: MeasuredRun): Sample | undefined {
  const { run, faults, until } = measured;
  const incidents = faults.filter((each) => !isLimitFault(each.fault) || each.until < until);
  return sampleOf(measured, recoveriesIn(run.history.columns.probes ?? [], incidents), meanOf);
}
