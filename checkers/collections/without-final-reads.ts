/** Checks a set after a script that need not make any final reads. */
import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { lastHeal } from "../durability/losses.ts";

/** Only a read after the heal of all faults tells a lost element from a stale read. Other checkers stay as they are. */
export function allowingForMissingReads(checker: Checker): Checker {
  if (checker.name !== "set") return checker;
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      if (hasFinalRead(history) || verdict.anomalies.every(({ name }) => name !== "lost element"))
        return verdict;
      const cautious = checker.check(history.unfinished(), budget);
      return cautious.validity === "invalid" ? cautious : verdict;
    },
  };
}

function hasFinalRead(history: History): boolean {
  const healed = lastHeal(history)?.index ?? Infinity;
  return history.byFunction("read").some(({ type, invokeIndex }) => type === "ok" && invokeIndex > healed);
}
