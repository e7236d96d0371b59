/** A watcher whose watch a compaction has ended must list all keys again, which no metric of events or latency shows. */
import { sumOf } from "../../../core/statistics.ts";
import { counted } from "../../../reports/html/format.ts";
import type { Rated } from "./rated.ts";

/** The sentence on the configuration in which compactions ended the most watches per run, if they ended any. */
export function compactedWatchesIn(rated: readonly Rated[]): string[] {
  const counts = rated.flatMap(({ setting, readings }) => {
    const samples = readings.flatMap(({ figures }) => figures["watches-compacted"] ?? []);
    const count = Math.round(sumOf(samples.map(({ value, exposure = 0 }) => value * exposure)));
    return count > 0 ? { setting, count, runs: samples.length } : [];
  });
  const [most, ...others] = counts.toSorted((a, b) => b.count / b.runs - a.count / a.runs);
  if (most === undefined) return [];
  const watches = most.count === 1 ? "1 watch" : `${most.count} watches`;
  const rest = others.length > 0 ? `, and some in ${counted(others.length, "other configuration")}` : "";
  return [
    `With ${most.setting}, compactions ended ${watches} in ${counted(most.runs, "run")}${rest}. Their clients have to list all keys again. The metric watches-compacted counts such watches.`,
  ];
}
