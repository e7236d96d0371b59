/** Combines several checkers into one. The worst verdict wins. */

import { Budget, type Checker, type Validity, type Verdict } from "../checker.ts";
import type { History } from "../history/history.ts";
import type { Json, Signature } from "../history/op.ts";
import { UsageError } from "../usage-error.ts";
import { assertionMessage, FAILED_ASSERTION } from "./assertions/thrown.ts";
import { afterExcuses } from "./excused.ts";

/** Thrown by a checker for a history that it cannot read: the message is the reason of its `unknown`. */
export class Uncheckable extends Error {}

/** The validities in rising severity. A proven violation outweighs everything that could not be checked. */
const SEVERITY: readonly Validity[] = ["valid", "unknown", "invalid"];

/**
 * Returns the worst of some validities, or "unknown" for an empty list, since nothing was checked.
 *
 * @example
 * worst(["valid", "unknown"]); // "unknown"
 */
export function worst(validities: readonly Validity[]): Validity {
  if (validities.length === 0) return "unknown";
  return SEVERITY[Math.max(...validities.map((validity) => SEVERITY.indexOf(validity)))] as Validity;
}

/**
 * Runs each checker with its own share of the remaining budget. A checker that throws gives "unknown", with the error
 * as the reason, or "invalid" if that is a failed assertion. A {@link UsageError}, which is a mistake in the user's own
 * check, is rethrown.
 *
 * @example
 * const verdicts = checkAll([registers], history, new Budget(1_000_000));
 */
export function checkAll<S extends Signature>(
  checkers: readonly Checker<S>[],
  history: History<S>,
  budget: Budget,
): readonly Verdict[] {
  const applying = checkers.flatMap((checker) => ifApplying(checker, history));
  return applying.map((checker, i) => {
    const share = new Budget(Math.floor(budget.left / (applying.length - i)));
    const verdict = guarded(checker, history, share);
    budget.spend(share.total - share.left);
    return verdict;
  });
}

/** Combines verdicts. The reason is that of the first among the most severe. */
function combine(name: string, verdicts: readonly Verdict[]): Verdict {
  const validity = worst(verdicts.map((verdict) => verdict.validity));
  const decisive = verdicts.filter((verdict) => verdict.validity === validity);
  const reason =
    validity === "valid"
      ? `all of ${verdicts.map((verdict) => verdict.checker).join(", ")} hold`
      : decisive.map((verdict) => `${verdict.checker}: ${verdict.reason}`).join("; ");
  const notCompared = verdicts.flatMap((verdict) => verdict.notCompared ?? []);
  // What is all of one checker is only a part of the combination.
  const excused = verdicts.flatMap((verdict) => verdict.excused ?? []).map(({ isWhole, ...part }) => part);
  return {
    checker: name,
    validity,
    reason: verdicts.length === 0 ? "there is no checker" : reason,
    checked: verdicts.reduce((sum, verdict) => sum + verdict.checked, 0),
    anomalies: verdicts.flatMap((verdict) => verdict.anomalies),
    ...(notCompared.length > 0 && { notCompared }),
    ...(excused.length > 0 && { excused }),
    evidence: Object.fromEntries(verdicts.map((verdict) => [verdict.checker, summary(verdict)])),
  };
}

/**
 * Combines checkers into one, which is valid if all of them are.
 *
 * @example
 * const checker = compose("transactions", [rwRegisterChecker(), weakIsolationChecker()]);
 */
export function compose<S extends Signature>(name: string, checkers: readonly Checker<S>[]): Checker<S> {
  return { name, check: (history, budget) => combine(name, checkAll(checkers, history, budget)) };
}

/** A checker whose `appliesTo` throws is treated like one whose `check` does. */
function ifApplying<S extends Signature>(checker: Checker<S>, history: History<S>): Checker<S>[] {
  try {
    return (checker.appliesTo?.(history) ?? true) ? [checker] : [];
  } catch (error) {
    const check = (): never => {
      throw error;
    };
    return [{ name: checker.name, check }];
  }
}

function guarded<S extends Signature>(checker: Checker<S>, history: History<S>, budget: Budget): Verdict {
  try {
    return afterExcuses(checker.check(history, budget));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const reason = assertionMessage(error);
    if (reason !== undefined) {
      const anomaly = {
        name: FAILED_ASSERTION,
        guarantee: checker.name,
        explanation: reason,
        witness: [],
        facts: { error: reason },
      };
      return { checker: checker.name, validity: "invalid", reason, checked: 1, anomalies: [anomaly] };
    }
    return {
      checker: checker.name,
      validity: "unknown",
      reason: error instanceof Uncheckable ? error.message : `the checker failed: ${described(error)}`,
      checked: 0,
      anomalies: [],
    };
  }
}

function described(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function summary({ validity, reason, checked, evidence }: Verdict): Json {
  return { validity, reason, checked, ...(evidence === undefined ? {} : { evidence }) };
}
