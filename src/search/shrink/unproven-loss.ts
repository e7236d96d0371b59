/**
 * A script ends with its last call, so an element that its last read lacks counts as lost. That may be wrong if the
 * shrinker has removed the later reads of a run that proved no loss.
 */
import { CONCLUDE, type ScriptedCall } from "../../../core/plan.ts";
import { anomaliesOf, type Failure, failureOf, shows } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { playOf } from "../../../core/script/play.ts";
import { scripted } from "../../../core/script/recorded.ts";
import type { Found, Shrinking } from "./shrinking.ts";

/** The best run, with the final reads if only those can tell a loss from a stale read. Without them, it is the `original`. */
export async function withoutUnprovenLoss({ best, runs }: Shrinking, original: Found): Promise<Found> {
  const { plan, run, failure } = best;
  const hasFinalReads = run.result.phases.final !== undefined;
  const play = playOf(plan);
  if (play.kind !== "calls" || hasFinalReads || !claimsLoss(run) || claimsLoss(original.run)) return best;
  const calls = (play.calls as readonly ScriptedCall[]).filter(
    ({ thread, f }) => thread !== undefined || f !== CONCLUDE,
  );
  const end = { at: run.history.end / SECOND, f: CONCLUDE, value: null };
  const whole = await runs.failing({ ...scripted(plan, [...calls, end]), failFast: false });
  if (whole === undefined) return original;
  const { result } = whole.run;
  return { ...whole, failure: shows(result, failure) ? failure : (failureOf(result) as Failure) };
}

function claimsLoss({ result }: Run): boolean {
  return anomaliesOf(result, "set").some(({ name, facts }) => name === "lost element" && !facts?.mayReturn);
}
