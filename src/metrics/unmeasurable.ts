/** Says before any run that a plan can never measure a metric. */

import { effectOf, type Fault } from "../../core/fault.ts";
import { type Plan, statedSteps } from "../../core/plan.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { playOf } from "../../core/script/play.ts";
import { isLimitFault } from "../../nemesis/limits.ts";
import { isOfClients, type Planned } from "./metric.ts";
import { AFTERMATH } from "./rates.ts";
import { metricOf } from "./table.ts";

interface Context extends Pick<Planned, "operations"> {
  /** Set if the workload's clients only read a mock. */
  readonly onlyObserves?: boolean | undefined;
  /** Whether the workload declares the calls with which outages are measured. */
  readonly hasProbes?: boolean;
  readonly networkFaults?: readonly string[];
  readonly faults?: readonly Pick<Fault, "name" | "effect">[];
}

/**
 * The reason and its remedy, beginning with the metric's name; undefined if some run of the plan may have data. The
 * plan has its defaults filled in.
 */
export function whyUnmeasurable(
  name: string,
  plan: Plan,
  { networkFaults = [], operations, faults = [], onlyObserves, hasProbes }: Context = {},
): string | undefined {
  if (onlyObserves && isOfClients(metricOf(name)))
    return `${name} is measured on requests, and the workload ${plan.workload} sends none to your system; use another workload`;
  if (hasProbes === false && metricOf(name).awaits !== undefined)
    return `${name} is measured with probes, and the workload ${plan.workload} declares none; declare probes in the workload`;
  const hasFaults =
    plan.faults.some((fault) => !networkFaults.includes(fault)) ||
    statedSteps(plan).some(({ step }) => step.fault !== undefined) ||
    plan.script?.some(({ f }) => f.startsWith("start-")) === true ||
    plan.exploredCase !== undefined;
  const isNeverCalm = firstCalmSecond(plan, networkFaults, faults) >= plan.duration;
  const obstacle = metricOf(name).obstacle?.({ hasFaults, isNeverCalm, operations });
  return obstacle && `${name} ${obstacle}`;
}

/** The earliest time that no scheduled fault covers. A fault that may end by itself counts only with its aftermath. */
function firstCalmSecond(
  plan: Plan,
  networkFaults: readonly string[],
  faults: NonNullable<Context["faults"]>,
): number {
  const play = playOf(plan);
  return ((play.kind === "load" && play.schedule) || [])
    .filter(({ fault, optional }) => !optional && !networkFaults.includes(fault))
    .toSorted((a, b) => a.at - b.at)
    .reduce((calm, { at, fault, duration = plan.faultDuration ?? Infinity }) => {
      const isLasting =
        fault === "disk-slow" ||
        isLimitFault(fault) ||
        ![undefined, "stalled"].includes(effectOf(fault, faults));
      return at > calm ? calm : Math.max(calm, at + (isLasting ? duration : 0) + AFTERMATH / SECOND);
    }, 0);
}
