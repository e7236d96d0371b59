/**
 * Only the final reads tell a lost element from a stale read, and the shrinker removes them if an earlier read fails too.
 * A shrunk script should claim no loss that its original has not proved, and should still show one that it has.
 */
import type { Anomaly } from "../../../core/checker.ts";
import { CONCLUDE, type ScriptedCall } from "../../../core/plan.ts";
import { anomaliesOf, type Failure, failureOf, shows } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { playOf } from "../../../core/script/play.ts";
import { scripted } from "../../../core/script/recorded.ts";
import type { Found, Shrinking } from "./shrinking.ts";

/** The best run, with the final reads if only those can tell a loss from a stale read. */
export async function withoutUnprovenLoss({ best, runs }: Shrinking, original: Found): Promise<Found> {
  const { plan, run, failure } = best;
  const hasFinalReads = run.result.phases.final !== undefined;
  const play = playOf(plan);
  const isProven = claimsLoss(original.run);
  if (play.kind !== "calls" || hasFinalReads || lossesIn(run).length === 0) return best;
  if (isProven && claimsLoss(run)) return best;
  const calls = (play.calls as readonly ScriptedCall[]).filter(
    ({ thread, f }) => thread !== undefined || f !== CONCLUDE,
  );
  const end = { at: run.history.end / SECOND, f: CONCLUDE, value: null };
  const whole = await runs.failing({ ...scripted(plan, [...calls, end]), failFast: false });
  if (whole === undefined) return claimsLoss(run) ? original : best;
  if (isProven && !claimsLoss(whole.run)) return best;
  const { result } = whole.run;
  return { ...whole, failure: shows(result, failure) ? failure : (failureOf(result) as Failure) };
}

function lossesIn({ result }: Run): Anomaly[] {
  return anomaliesOf(result, "set").filter(({ name }) => name === "lost element");
}

function claimsLoss(run: Run): boolean {
  return lossesIn(run).some(({ facts }) => !facts?.mayReturn);
}
