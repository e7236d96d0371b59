/** The metrics of watches. */
import { etcdChecker } from "../../checkers/etcd/checker.ts";
import type { EtcdSignature } from "../../checkers/etcd/signature.ts";
import { translated } from "../../checkers/etcd/watches.ts";
import { delaysWhen } from "../../checkers/watch/checker.ts";
import type { LagFigures } from "../../checkers/watch/lags.ts";
import type { WatchSignature } from "../../checkers/watch/signature.ts";
import { notesIn } from "../../core/cluster/client-notes.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { type Period, periodAt } from "../../core/timeline/periods.ts";
import { compactedAmong } from "./compacted.ts";
import type { MeasuredRun } from "./measured-run.ts";
import { type Sample, unfinishedIf } from "./metric.ts";
import { rateOf } from "./rates.ts";
import { hasUnresumedCache, hasUnresumedWatch } from "./unresumed.ts";

/** The lags of the watch events, or of those whose writes were acknowledged in these periods, as the checker gives them. */
export function watchDelays(measured: MeasuredRun, periods?: readonly Period[]): Partial<LagFigures> {
  const { history, result } = measured.run;
  const [verdict, evidence = {}] = [
    result.verdicts.find(({ checker }) => checker === "watch"),
    measured.evidence("watch"),
  ];
  if (periods === undefined || verdict === undefined || !evidence.delay) return evidence;
  const isCounted = (time: Nanos): boolean => periodAt(periods, time) !== undefined;
  // A history of all of etcd's requests has another form, which its checker of watches translates too.
  const isOfEtcd = result.verdicts.some(({ checker }) => checker === etcdChecker().name);
  const watched = isOfEtcd
    ? translated(history as unknown as History<EtcdSignature>)
    : (history as unknown as History<WatchSignature>);
  return delaysWhen(watched, verdict, isCounted);
}

/** Whether a percentile of the lag falls among the events that never came. */
function isLagOpen(share: number, overdue: number, events: number): boolean {
  return overdue > (1 - share) * events;
}

/** Milliseconds from the acknowledgement of a write until a watch delivered it. */
export function watchLag(
  measured: MeasuredRun,
  percent: 50 | 99,
  periods?: readonly Period[],
): Sample | undefined {
  const { delay, overdue = 0 } = watchDelays(measured, periods);
  const { [`p${percent}`]: value, count = 0 }: { readonly [quantile: string]: number } = Object(delay);
  if (value === undefined) return undefined;
  return unfinishedIf(isLagOpen(percent / 100, overdue, count), { value });
}

/** How many watches per hour the store ended, because it had compacted the revisions that they needed. */
export function watchesCompacted(
  measured: MeasuredRun,
  _: unknown,
  periods?: readonly Period[],
): Sample | undefined {
  const { operations, run } = measured;
  if (!operations.some(({ f }) => f === "watch" || f === "look")) return undefined;
  const ofWatches = operations.filter(({ f }) => f === "watch");
  const recorded = compactedAmong(ofWatches);
  // The watch of a cache outlives its client's operations, so only the client's notes show how it ended.
  const broken = new Map<Process, Nanos>();
  const notes = notesIn(run.trace);
  const noted = notes.flatMap((note) => {
    if (note.did !== "unwatch") return [];
    const { process, time, why } = note;
    const from = broken.get(process) ?? time;
    broken.set(process, time);
    if (why !== "broken") broken.delete(process);
    return why === "compacted" && measured.during(time) ? { from, until: time } : [];
  });
  const isOpen = hasUnresumedWatch(ofWatches, measured.sentUntil) || hasUnresumedCache(notes, measured.until);
  return unfinishedIf(isOpen, rateOf(measured, [...recorded, ...noted], periods));
}
