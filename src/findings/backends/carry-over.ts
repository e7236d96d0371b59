/**
 * Tries a finding of the simulator on real nodes. Its script may win a race only with simulated timing, so the script takes
 * turns with its own faults under random load. Real runs can confirm such a finding, but their passes prove no fix.
 */
import type { Plan } from "../../../core/plan.ts";
import { isSeen, LIVENESS } from "../../../core/result/failure.ts";
import { playOf } from "../../../core/script/play.ts";
import type { Step } from "../../../core/script/steps.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { reasonOf } from "../../run/best-effort.ts";
import { underLoad } from "../../run/shrinking/confirmations.ts";
import { type Lab, NO_PLAN, type Presence } from "../presence.ts";
import type { FindingRecord } from "../records.ts";
import { Rate, type Reproducer } from "../reproducer.ts";
import { variationOf } from "../timings.ts";

/** The seconds of each fault of a plan that has no steps by roles. */
const OUTAGE = 3;

/** The signatures of the wrong responses that have followed the bug. They confirm it, also where real nodes hide its cause. */
export function symptomsOf({ severity }: FindingRecord): string[] {
  return (severity?.followed ?? []).filter((signature) => {
    const [checker = ""] = signature.split(": ");
    return isSeen(checker) && !LIVENESS.has(checker);
  });
}

/** `whole` is the run that was shrunk to `short`. The lab must limit its runs. */
export async function carryOver(best: Reproducer, short: Plan, whole: Plan, lab: Lab): Promise<Presence> {
  const play = playOf(short);
  const outages = short.faults.flatMap((fault): Step[] => [{ fault }, { wait: OUTAGE }, { heal: "all" }]);
  const waiting = [best.plan, ...underLoad(whole, short, play.kind === "steps" ? play.steps : outages)].map(
    (plan) => ({
      plan,
      runs: 0,
    }),
  );
  const undecided = { ...NO_PLAN, rate: Rate.parse(best) };
  let refusal: string | undefined;
  for (let next = waiting.shift(); next && lab.limit?.() === undefined; next = waiting.shift()) {
    const plan = variationOf(next.plan, next.runs && next.runs + (lab.first ?? 0));
    next.runs++;
    try {
      if (lab.shows(await lab.run(plan), plan))
        return { ...undecided, state: "there", why: undefined, isUnderLoad: next.plan !== best.plan };
      waiting.push(next);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      refusal ??= `its plan cannot be run: ${reasonOf(error)}`;
    }
  }
  return { ...undecided, why: lab.limit?.() ?? refusal };
}
