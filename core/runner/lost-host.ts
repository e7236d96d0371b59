/** A run that has lost one of its machines proves nothing about the system: nobody saw what became of its nodes. */
import type { Verdict } from "../checker.ts";
import type { ClusterEvent } from "../cluster.ts";

/** An event of the trace, with a sentence as its `reason`. */
export const HOST_LOST = "host-lost";

/** If the trace has such an event, the verdicts with one on the loss first, and none of them invalid. */
export function withLostHost(
  verdicts: readonly Verdict[],
  trace: readonly ClusterEvent[],
): readonly Verdict[] {
  const loss = trace.find(({ kind }) => kind === HOST_LOST);
  if (loss === undefined) return verdicts;
  const reason = String(loss.detail.reason);
  return [
    { checker: "progress", validity: "unknown", reason, checked: 0, anomalies: [] },
    ...verdicts.map((verdict): Verdict => {
      if (verdict.validity !== "invalid") return verdict;
      const seen = `${verdict.anomalies[0]?.name ?? verdict.reason}, in a run that lost a host; run it again`;
      return { ...verdict, validity: "unknown", reason: seen, anomalies: [] };
    }),
  ];
}
