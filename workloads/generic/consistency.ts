/** Options of workloads that also suit systems whose reads lag behind. */
import { z } from "zod";
import { mayBeStale } from "../../checkers/collections/last-reads.ts";
import {
  LONGEST_SETTLE_MS,
  type Patience,
  type Replicas,
  USUAL_PATIENCE,
} from "../../checkers/convergence/replicas.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos, Signature } from "../../core/history/op.ts";
import { between } from "../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { Omissions } from "../../core/scope.ts";
import { type Settling, settlingMs } from "../options.ts";
import { converging } from "../read-back.ts";

/** How long replicas must agree before the final reads end. A write that arrives late may still make them differ. */
export const STABLE: Nanos = 5 * SECOND;

export const settleOption = between(0, LONGEST_SETTLE_MS)
  .default(USUAL_PATIENCE.within / MILLISECOND)
  .describe("where reads may be stale, how long replicas may differ or lack a write without any progress");

export const consistencyOptions = {
  consistency: z
    .enum(["linearizable", "regular", "eventual"])
    .default("linearizable")
    .describe(
      "with `regular`, a read need not be a snapshot, but has every add that was acknowledged before it began; with `eventual`, only the final reads must",
    ),
  settleMs: settleOption,
};

/** The replicas' time to converge. If the plan sets the option, they must also agree for that long. */
export function patienceOf(run: Settling, settleMs: number, usualStable = STABLE): Patience {
  const within = Math.round(settlingMs(run, settleMs) * MILLISECOND);
  const stable = "settleMs" in run.options ? within : Math.min(usualStable, within);
  return { within, stable, delay: 0, option: "settleMs" };
}

/** For a store whose reads are seldom stale. Unless the plan sets the option, the final reads end at the first agreement. */
export function briefPatienceOf(run: Settling, settleMs: number): Patience {
  return patienceOf(run, settleMs, 0);
}

/** The final reads and the checkers of a set or a counter whose reads may lag. `checker` must be made with `replicas`. */
export function convergingWhole<S extends Signature>(
  replicas: Replicas<S>,
  checker: Checker<S>,
  reads: OpGenerator<S>,
  needsEveryNode = false,
): ReturnType<typeof converging<S>> {
  const stale = (history: History<S>): string[] => (mayBeStale(checker, history) ? [""] : []);
  return converging({ replicas, written: () => [""], stale }, () => reads, [checker], needsEveryNode);
}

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
