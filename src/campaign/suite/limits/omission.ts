/** How a night and a comparison name a test that says nothing about a limit. */
import type { Omission } from "../../../../core/scope.ts";
import { counted } from "../../../../reports/html/format.ts";
import type { ComparedMetric } from "../../../metrics/table.ts";
import { nameOfTest } from "../scope.ts";
import type { Decision } from "./decision.ts";

/** Most suites have tests that never measure a metric, so only a test that sometimes does is worth the reader's time. */
export function omissionOf(test: string, { noun }: ComparedMetric, decision: Decision): Omission | undefined {
  if (decision.result !== "absent") return undefined;
  const what = `the limit on the ${noun} in ${nameOfTest(test)}`;
  return decision.why === undefined
    ? { what, why: `none of ${counted(decision.seeds, "run")} has measured that metric`, isRoutine: true }
    : { what, why: decision.why, remedy: "Change the test, so that more of its runs measure that metric." };
}
