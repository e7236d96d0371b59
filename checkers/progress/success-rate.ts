/** Availability as Maelstrom defines it: the share of the operations that succeed. */
import type { Checker } from "../../core/checker.ts";
import { Findings, who } from "../findings.ts";

/** Errors begin with one of these if the tester itself kept the operation from succeeding. */
export const NODE_DOWN = "node-down";
export const TESTER_STALLED = "tester-stalled";

/** `least` is a fraction; 1 demands that every operation succeeds. */
export function successRate(least: number): Checker {
  return {
    name: "success-rate",
    needsWholeLoad: true,
    check(history) {
      const ended = history.client.filter(({ completeIndex }) => Number.isFinite(completeIndex));
      const counted = ended.filter(
        ({ error }) => ![NODE_DOWN, TESTER_STALLED].some((code) => error?.startsWith(code)),
      );
      const failed = counted.filter(({ type }) => type !== "ok");
      const succeeded = counted.length - failed.length;
      const excused = ended.length - counted.length;
      const summary = `${succeeded} of ${counted.length} operations succeeded, ${least === 1 ? "all" : `a share of ${least}`} must`;
      const findings = new Findings();
      const [first] = failed;
      // Later operations may make up for a share, but not for all.
      const isDecided = least === 1 || !history.columns.unfinished;
      if (first !== undefined && succeeded / counted.length < least && isDecided)
        findings.add(
          "low availability",
          "availability",
          [first.invokeIndex, first.completeIndex],
          () => `${summary}. The first that did not was ${first.f} by ${who(first)}: ${first.error}`,
          { succeeded, operations: counted.length },
        );
      const verdict = findings.verdict("success-rate", counted.length, "operations", {
        doubt: isDecided ? undefined : "the run did not finish",
        evidence: { succeeded, excused },
        excused: [
          {
            guarantee: "the share of operations that succeed",
            unit: "operations",
            checked: counted.length,
            causes: { "their node was killed or paused, or Faultline was stalled": excused },
            isWhole: true,
          },
        ],
      });
      const besides =
        excused === 0
          ? ""
          : `; ${excused} more went to a killed or paused node, or ran while Faultline was stalled`;
      return verdict.validity === "unknown" ? verdict : { ...verdict, reason: summary + besides };
    },
  };
}
