/** Says before any run that a plan can never measure a metric. */
import { type Plan, statedSteps } from "../../core/plan.ts";
import type { Planned } from "./metric.ts";
import { metricOf } from "./table.ts";

interface Context extends Pick<Planned, "operations"> {
  readonly networkFaults?: readonly string[];
}

/**
 * The reason and its remedy, beginning with the metric's name; undefined if some run of the plan may have data. The
 * plan has its defaults filled in.
 */
export function whyUnmeasurable(
  name: string,
  plan: Plan,
  { networkFaults = [], operations }: Context = {},
): string | undefined {
  const hasFaults =
    plan.faults.some((fault) => !networkFaults.includes(fault)) ||
    statedSteps(plan).some(({ step }) => step.fault !== undefined) ||
    plan.script?.some(({ f }) => f.startsWith("start-")) === true ||
    plan.exploredCase !== undefined;
  const obstacle = metricOf(name).obstacle?.({ hasFaults, operations });
  return obstacle && `${name} ${obstacle}`;
}
