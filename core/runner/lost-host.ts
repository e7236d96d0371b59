/** A run that has lost a host proves nothing about the system, because the nodes on that host were not observed. */
import type { Verdict } from "../checker.ts";
import type { ClusterEvent } from "../cluster.ts";

/** The kind of the trace event for a lost host, or a lost helper container of Faultline. Its `reason` is a sentence. */
export const HOST_LOST = "host-lost";

/** If a host was lost, puts a verdict about the loss first, and lets no verdict be invalid. */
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
      const seen = `${verdict.anomalies[0]?.name ?? verdict.reason}, in a run that lost a host or a helper container; run it again`;
      return { ...verdict, validity: "unknown", reason: seen, anomalies: [] };
    }),
  ];
}
