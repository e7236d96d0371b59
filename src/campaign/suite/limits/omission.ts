/** How a night and a comparison name a test that says nothing about a limit. */
import type { Omission } from "../../../../core/scope.ts";
import { counted } from "../../../../reports/html/format.ts";
import type { ComparedMetric } from "../../../metrics/table.ts";
import { nameOfTest } from "../scope.ts";
import type { Decision } from "./decision.ts";

/** Most suites have tests that never measure a metric, so the omission is routine. */
export function omissionOf(test: string, { noun }: ComparedMetric, decision: Decision): Omission | undefined {
  if (decision.result !== "absent") return undefined;
  const what = `the limit on the ${noun} in ${nameOfTest(test)}`;
  return { what, why: `none of ${counted(decision.seeds, "run")} has measured that metric`, isRoutine: true };
}
