/** How often a run has each kind of violation. A verdict stores only a few examples of each, so no page counts those. */
import type { Verdict } from "../core/checker.ts";
import { fields } from "../core/history/fault-spans.ts";

export interface ViolationCount {
  readonly name: string;
  readonly count: number;
  /** Set if the checker has not recorded the true count, so that there may be more. */
  readonly isLeast: boolean;
}

export function violationCounts({ anomalies, evidence = null }: Verdict): ViolationCount[] {
  const counts = fields(fields(evidence).anomalies ?? null);
  return [...Map.groupBy(anomalies, ({ name }) => name)].map(([name, { length }]) => {
    const count = counts[name];
    return typeof count === "number"
      ? { name, count, isLeast: false }
      : { name, count: length, isLeast: true };
  });
}
