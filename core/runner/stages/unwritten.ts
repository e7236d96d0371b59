/**
 * A random load without an acknowledged write has tested nothing, since a store that loses everything would pass it.
 * The writes of later stages do not count, because they come after the faults.
 */
import { unlessThrown } from "../../attempt.ts";
import type { Verdict } from "../../checker.ts";
import { simulate } from "../../generator/simulate.ts";
import { clients } from "../../generator/threads.ts";
import { timeLimit } from "../../generator/timing.ts";
import type { History } from "../../history/history.ts";
import type { Json } from "../../history/op.ts";
import { DURABILITY } from "../../result/failure.ts";
import { MILLISECOND, SECOND } from "../../runtime/runtime.ts";
import type { Omissions } from "../../scope.ts";
import { formOf } from "../../script/functions.ts";
import type { Test } from "../interfaces.ts";
import type { OngoingRun } from "../ongoing-run.ts";

/** The name of a verdict that a run has only if it wrote nothing. */
export const WRITES = "writes";
const UNWRITTEN = "no write was acknowledged during the load";

/** Undefined for a function that the workload does not describe. */
export type IsWrite = (f: string, argument: Json) => boolean | undefined;

/** What a lack of writes adds to the `verdicts` of a run, and to its scope. */
export function withoutWrites(
  { test, loads, cut }: OngoingRun,
  history: History,
  verdicts: readonly Verdict[],
): { readonly verdict?: Verdict; readonly omissions?: Omissions } {
  const { workload } = test;
  if (loads.length === 0 || cut || workload.quiet || verdicts.some(({ validity }) => validity === "invalid"))
    return {};
  const isWrite = classifierOf(test);
  let hasTried = false;
  for (const { f, type, input, output, invokeIndex } of history.operations()) {
    if (!loads.some(({ from, until }) => from <= invokeIndex && invokeIndex < until)) continue;
    const writes = isWrite(f, input);
    if (type === "ok" && writes !== false && !(f === "cas" && output === false)) return {};
    hasTried ||= writes === true;
  }
  const hasDurability = workload.checkers.some(({ name }) => name === DURABILITY);
  const omissions: Omissions = {
    notCompared: hasDurability ? [{ kind: "checker", what: DURABILITY, why: UNWRITTEN }] : [],
  };
  const isUndecided = verdicts.some(({ validity }) => validity === "unknown");
  if (isUndecided || !(hasTried || generatesWrites(test, isWrite))) return { omissions };
  const reason = `${UNWRITTEN}, so a loss of data could not show; raise the rate or the duration`;
  return {
    omissions,
    verdict: { checker: WRITES, validity: "unknown", reason, checked: 0, anomalies: [] },
  };
}

export function classifierOf({ workload }: Test<unknown>): IsWrite {
  const listed = workload.operations?.() ?? workload.probes?.() ?? [];
  const functions = workload.functions?.();
  return (f, argument) => {
    // A transaction writes only if one of its micro-operations does.
    if (f === "txn" && Array.isArray(argument) && argument.every((op) => Array.isArray(op) && op[0] === "r"))
      return false;
    const described = listed.find((each) => each.f === f) ?? formOf(functions, f);
    return described && !described.isRead;
  };
}

/** False for a mix that only reads. Each workload has its own options for that, so its generator is played without a system. */
function generatesWrites({ workload, plan }: Test<unknown>, isWrite: IsWrite): boolean {
  const events = unlessThrown(() =>
    simulate(timeLimit(600 * SECOND, clients(workload.generator)), {
      concurrency: plan.concurrency,
      completer: () => ({ type: "fail", latency: MILLISECOND }),
    }),
  );
  return events?.some(({ f, value }) => isWrite(f, value)) ?? true;
}
