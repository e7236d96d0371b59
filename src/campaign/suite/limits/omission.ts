/** How a night and a comparison name a test that says nothing about a limit, or too little. */
import type { Omission } from "../../../../core/scope.ts";
import { counted } from "../../../../reports/html/format.ts";
import type { ComparedMetric } from "../../../metrics/table.ts";
import { measureOf } from "../../../metrics/words.ts";
import { nameOfTest } from "../scope.ts";
import type { Decision } from "./decision.ts";

export function omissionOf(test: string, metric: ComparedMetric, decision: Decision): Omission | undefined {
  const what = `the limit on the ${metric.noun} in ${nameOfTest(test)}`;
  if (decision.result === "held" && decision.isTooSmall)
    return {
      what,
      why: `the metric has grown by more than the limit, but a difference under ${measureOf(metric.name, metric.least)} is no slowdown`,
    };
  if (decision.result !== "absent") return undefined;
  // Most suites have tests that never measure a metric, so the omission is routine.
  return { what, why: `none of ${counted(decision.seeds, "run")} has measured that metric`, isRoutine: true };
}
