/** Options of workloads that also suit systems whose reads lag behind. */
import { z } from "zod";
import type { Checker } from "../../core/checker.ts";
import type { Signature } from "../../core/history/op.ts";
import { between } from "../../core/plan/bounds.ts";
import type { Omissions } from "../../core/scope.ts";

export const consistencyOptions = {
  consistency: z
    .enum(["linearizable", "regular", "eventual"])
    .default("linearizable")
    .describe(
      "with `regular`, a read need not be a snapshot, but has every add that was acknowledged before it began; with `eventual`, only the final reads must",
    ),
  settleMs: between(0, 600_000)
    .default(5_000)
    .describe("with `eventual`, the time to converge before the final reads"),
};

const SET_REGULAR = "--set workloadOptions.consistency=regular";
const ADVICE = `if reads need not be snapshots, add ${SET_REGULAR}`;

/** The checker, whose anomalies name the level `regular` if the history passes the checker of that level. */
export function advisingRegular<S extends Signature>(checker: Checker<S>, regular: Checker<S>): Checker<S> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      if (verdict.validity !== "invalid" || regular.check(history, budget).validity !== "valid")
        return verdict;
      const anomalies = verdict.anomalies.map((anomaly) => ({
        ...anomaly,
        explanation: `${anomaly.explanation} Every read has all that was acknowledged before it began, so ${ADVICE}.`,
        facts: { ...anomaly.facts, advice: ADVICE },
      }));
      return { ...verdict, anomalies };
    },
  };
}

/** What the level `eventual` leaves out. `reads` is what the workload calls them. */
export function eventualOmissions(reads: string): Omissions {
  const what = `what is missing from ${reads} before the final ones`;
  return { notCompared: [{ what, why: "consistency is eventual", remedy: `Add \`${SET_REGULAR}\`.` }] };
}
