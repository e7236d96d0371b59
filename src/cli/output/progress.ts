/** The status lines of runs and campaigns. They give limits that are known, and no estimate. */
import type { Plan } from "../../../core/plan.ts";
import { counted } from "../../../reports/html/format.ts";
import type { Progress } from "../../campaign/progress.ts";

/** How far a simulated run is after so many `seconds`. Only a single round of random load lasts as long as the plan's duration. */
export function runTime(plan: Plan, seconds: number): string {
  const { duration, script, exploredCase, roundsPerBoot = 1 } = plan;
  const hasEnd = script === undefined && exploredCase === undefined && roundsPerBoot === 1;
  return hasEnd && seconds <= duration
    ? `${seconds.toFixed(1)} s of ${duration} s virtual (${Math.round((100 * seconds) / duration)} %)`
    : `${seconds.toFixed(1)} s virtual`;
}

export function campaignLine({ done, planned, cases, invalid, broken, seconds, budget }: Progress): string {
  const runs = planned === undefined ? counted(done, "run") : `${done} of ${counted(planned, "run")}`;
  return [
    cases === undefined ? runs : counted(cases, "case"),
    `${invalid} invalid`,
    ...(broken > 0 ? [`${broken} broken`] : []),
    `${Math.round(seconds)} s${budget === undefined ? "" : ` (budget: ${budget} s)`}`,
  ].join("  ");
}

/** What a log reports without waiting for its next minute: the first run that fails, and the first that breaks. */
export function topicOf({ invalid, broken }: Progress): string {
  return `${Math.sign(invalid)} invalid, ${Math.sign(broken)} broken`;
}
