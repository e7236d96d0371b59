/** What exploring has covered, and whether that makes a verdict. */

import { z } from "zod";
import { SERIAL } from "../../../checkers/serial/serial-runs.ts";
import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Scope } from "../../../core/scope.ts";
import { maskedText } from "../../../core/secrets/masking.ts";
import { counted } from "../../../reports/html/format.ts";
import { fullLines } from "../../../reports/scope/words.ts";
import { givenSecrets } from "../../store/masks.ts";
import type { Explorer } from "./explorer.ts";
import { failingIn } from "./omissions.ts";
import { isChecked, scopeOfExplorer } from "./scope.ts";

const ExploreCoverageFields = z.object({
  /** How many operations were run, and how many kinds of call they made. */
  operations: z.number(),
  calls: z.number(),
  /** How many cases were checked, in all and by what happened in them, such as "lost-reply" or "race". */
  cases: z.number(),
  events: z.record(z.string(), z.number()).readonly(),
  /** For a replicated store: up to how many rounds every script was run, and its cases in words. */
  rounds: z.number().exactOptional(),
  extent: z.string().exactOptional(),
  /**
   * For a replicated store, the number of distinct situations that the random scripts reached. A situation combines
   * something that a node did, such as writing a file, with the node's state at that time, such as leading or being cut
   * off.
   */
  situations: z.number().exactOptional(),
  /** How many known cases were not run. Running them may discover more. */
  remaining: z.number(),
  /** The omissions of the scope, a sentence for each reason. */
  leftOut: z.array(z.string()).readonly(),
});
/** What {@link explore} has covered. */
export interface ExploreCoverage extends Readonly<z.infer<typeof ExploreCoverageFields>> {}
export const ExploreCoverage: z.ZodType<ExploreCoverage> = ExploreCoverageFields;

export function coverageOf(explorer: Explorer, scope: Scope = scopeOfExplorer(explorer)): ExploreCoverage {
  const { subjects, finished, open } = explorer;
  const checked = finished.filter((each) => each.job.event !== undefined && isChecked(each));
  return {
    operations: subjects.reduce((sum, { cases }) => sum + (cases?.scenes.size ?? 0), 0),
    calls: callsIn(subjects),
    cases: checked.length,
    events: Object.fromEntries(
      [...groupBy(checked, ({ job }) => job.event ?? "")].map(([event, all]) => [event, all.length]),
    ),
    remaining: open.size,
    leftOut: leftOutOf(scope),
  };
}

export function leftOutOf(scope: Scope): string[] {
  return fullLines({ ...scope, checked: [] }).map(({ label, text }) => `${label}: ${text}`);
}

/** How many kinds of call each operation makes, summed up. */
function callsIn(subjects: Explorer["subjects"]): number {
  return subjects
    .flatMap(({ cases }) => [...(cases?.scenes.values() ?? [])])
    .reduce((sum, all) => sum + new Set(all.flatMap(({ profile }) => profile.calls.map(kindOfCall))).size, 0);
}

/** Why the cases that were run do not make the system valid, if so. */
export function doubtOf(explorer: Explorer, limit: "budget" | "trials" = "budget"): string | undefined {
  const { finished, open, subjects } = explorer;
  const cases = finished.filter(({ job }) => job.event !== undefined);
  const undecided = finished.find(
    ({ job, result }) =>
      result.validity === "broken" || (job.event && result.validity === "unknown" && !result.isUncompared),
  );
  if (undecided !== undefined) return `a case has no verdict: ${undecided.result.summary}`;
  if (open.size > 0) return `at least ${counted(open.size, "case")} did not run; raise --${limit}`;
  if (
    !cases.some(({ result }) => result.validity === "invalid" || ("isHit" in result && result.isHit)) ||
    callsIn(subjects) === 0
  )
    return "no operation calls another service, so no fault was tried; use npx faultline hunt";
  const blind = cases.find(
    ({ job, plan }) =>
      job.subject.properties.length === 0 &&
      plan.exploredCase?.compare === false &&
      plan.exploredCase.after?.length,
  );
  if (blind !== undefined)
    return `nothing checks a write of several requests; make each request an operation, or give workload ${blind.job.subject.workload} a property`;
  if (!cases.some(isChecked))
    return "no case compared anything; list fewer exceptions under intended in the workload, or add a property";
  const verdicts = cases.flatMap(({ result }) =>
    result.validity === "broken" ? [] : (result.verdicts ?? []),
  );
  for (const [checker, all] of groupBy(verdicts, (verdict) => verdict.checker))
    if (checker !== SERIAL && all.every(({ validity }) => validity === "unknown"))
      return `no case has checked ${checker}`;
  const failing = subjects.flatMap(failingIn).find(({ operation }) => !operation.isGenerated);
  // The error comes from a profile, which no run has masked.
  const secrets = givenSecrets(subjects[0]?.base ?? {});
  return failing && maskedText(`${failing.operation.f} never succeeded: ${failing.error}`, secrets);
}

export function coverageLine({ operations, calls, cases, extent }: ExploreCoverage): string {
  if (extent !== undefined) return `explored ${extent || "no case"}`;
  return `explored ${counted(operations, "operation")}, ${counted(calls, "call")}: ${counted(cases, "case")}`;
}
