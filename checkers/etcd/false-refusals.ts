/**
 * A transaction must not fail a comparison that is true. The client finds the proof in the store's own response
 * (workloads/etcd/guarded.ts), and records it as the operation's error.
 */
import type { Checker } from "../../core/checker.ts";
import { Findings, who } from "../findings.ts";
import { GUARDS } from "./mismatch.ts";

/** How such an error begins. Errors are counted by their first line, so the proof has a line of its own. */
export const FALSE_REFUSAL = "the store failed a comparison without a reason\n";

function isFalseRefusal(error = ""): boolean {
  return error.startsWith(FALSE_REFUSAL);
}

export const refusals: Checker = {
  name: "refusals",
  // The history does not say which other failures have been verified, so there is no count for a valid verdict.
  appliesTo: (history) => history.columns.errors.some(isFalseRefusal),
  check(history) {
    const findings = new Findings();
    for (const operation of history.client) {
      const { f, error = "", invokeIndex, completeIndex } = operation;
      if (!isFalseRefusal(error)) continue;
      const revision = / at revision (\d+)/.exec(error)?.[1];
      findings.add(
        "guard that should have held",
        GUARDS,
        [invokeIndex, completeIndex],
        () =>
          `${f} by ${who(operation)} was refused because a comparison failed, but ${error.slice(FALSE_REFUSAL.length)}.`,
        { against: undefined, revision: revision === undefined ? undefined : Number(revision) },
      );
    }
    return findings.verdict(refusals.name, history.client.length, "operations");
  },
};
