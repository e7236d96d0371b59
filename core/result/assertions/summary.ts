/** Assertions over many runs. */
import type { AssertionSummary } from "../../runtime/assertions.ts";

export function mergeAssertions(
  runs: readonly (readonly AssertionSummary[] | undefined)[],
): readonly AssertionSummary[] {
  const merged = new Map<string, AssertionSummary>();
  for (const summary of runs.flatMap((run) => run ?? [])) {
    const key = `${summary.kind} ${summary.message}`;
    const { passed = 0, failed = 0 } = merged.get(key) ?? {};
    merged.set(key, { ...summary, passed: passed + summary.passed, failed: failed + summary.failed });
  }
  return [...merged].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, summary]) => summary);
}

/** Each `sometimes` that was never true, and each `always` that was declared and never evaluated. */
export function unmetAssertions(merged: readonly AssertionSummary[]): readonly AssertionSummary[] {
  return merged.filter(
    ({ kind, mustHit, passed, failed }) => mustHit && passed === 0 && (kind === "sometimes" || failed === 0),
  );
}

export function describeUnmet({ kind, message, failed }: AssertionSummary): string {
  return `${kind}(${JSON.stringify(message)}) was never ${failed > 0 ? "true" : "reached"}`;
}
