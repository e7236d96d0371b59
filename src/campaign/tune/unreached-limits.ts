/**
 * A limit on CPU time or bandwidth that never throttled a node tests nothing, so a single run with such a limit is
 * vacuous. A study asks whether the limit is enough, and "never throttled" answers that question.
 */
import { faultSpans, fields } from "../../../core/history/fault-spans.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { hadNoEffect } from "../../../core/script/reasons.ts";
import { accountedSteps, nameOfStep } from "../../../core/script/step-scope.ts";
import { isLimitFault } from "../../../nemesis/limits.ts";
import type { Reading } from "./reading.ts";

/** What a run has left out, if a limit counts as injected once it was in force under load. */
export function omissionsOf(
  { history, result: { faults, scope, missedSteps = [] } }: Pick<Run, "history" | "result">,
  plan: Plan,
): Pick<Reading, "scope" | "missedSteps" | "unreachedLimits"> {
  const spans = faultSpans(history);
  const injected = faults.filter(
    ({ fault, starts, unseen = 0, error }) =>
      isLimitFault(fault) &&
      starts > unseen &&
      error === undefined &&
      spans.every(
        (span) =>
          span.fault !== fault || (span.nodes.length > 0 && !span.isOpen && "limit" in fields(span.did)),
      ),
  );
  const unreachedLimits = injected.flatMap((each) => (each.hits === 0 ? each.fault : []));
  const excused = missedSteps.filter(({ why }) => injected.some(({ fault }) => why === hadNoEffect(fault)));
  const missed = missedSteps.filter((each) => !excused.includes(each));
  const names = [
    ...unreachedLimits,
    ...excused.flatMap(({ step }) => accountedSteps(plan)[step] ?? []).map(nameOfStep),
  ];
  return {
    ...(scope && {
      scope: { ...scope, notTried: scope.notTried.filter(({ what }) => !names.includes(what)) },
    }),
    ...(missed.length > 0 && { missedSteps: missed }),
    ...(unreachedLimits.length > 0 && { unreachedLimits }),
  };
}
