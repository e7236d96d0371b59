/** A run whose nodes the tester's own machine has hindered, as with a full disk, says nothing about their liveness. */
import type { Verdict } from "../checker.ts";

const OF_PROGRESS = ["liveness", "availability"];

/** Puts an unknown verdict about the hindrance first. Only violations of safety stand, since no hindrance excuses them. */
export function withHindrance(verdicts: readonly Verdict[], reason: string | undefined): readonly Verdict[] {
  if (reason === undefined) return verdicts;
  return [
    { checker: "machine", validity: "unknown", reason, checked: 0, anomalies: [] },
    ...verdicts.map((verdict): Verdict => {
      const anomalies = verdict.anomalies.filter(({ guarantee }) => !OF_PROGRESS.includes(guarantee));
      if (anomalies.length === verdict.anomalies.length) return verdict;
      if (anomalies.length > 0) return { ...verdict, anomalies };
      return { ...verdict, validity: "unknown", reason: "the machine has hindered the nodes", anomalies };
    }),
  ];
}
