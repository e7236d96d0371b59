/** The faults that Faultline adds at the end of a run, which are in no plan. */

import { coreIsolationOf, fields } from "../../../core/history/fault-spans.ts";
import { minorityStagesIn } from "../../../core/history/minority.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Failure } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { provedAt } from "./futures.ts";
import type { Found } from "./shrinking.ts";

/** The fault of a store's last stage. That stage is played only if all was well until then. */
export function lastStageFault({ history }: Pick<Run, "history">): string | undefined {
  return minorityStagesIn(history).find(({ isOwn }) => isOwn)?.fault;
}

/** The fault that came before the failure: that of the last stage, or the partition with which a recovery may begin. */
export function endingFault({ plan, run, failure }: Found): string | undefined {
  const { from = Infinity, core = [] } = coreIsolationOf(run.history) ?? {};
  const isCut = plan.services === undefined && core.length > 0 && core.length < plan.nodes;
  return lastStageFault(run) ?? (isCut && shownAt(run, failure) >= from ? "partition" : undefined);
}

/** When a failure first showed, also if that was inside the cluster. */
export function shownAt(run: Run, failure: Failure): Nanos {
  const { evidence = null } = run.result.verdicts.find(({ checker }) => checker === failure.checker) ?? {};
  const { time } = fields(evidence);
  return typeof time === "number" ? time : Math.round(provedAt(run, failure) * SECOND);
}
