/** The longest outage of a run, as its result stores it. */
import { injectedIn } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History } from "../history/history.ts";
import type { Json, Nanos } from "../history/op.ts";
import type { OutageSummary } from "../result/outage.ts";
import { gapsIn, longestOf, nanosOf, type Wait } from "./gaps.ts";
import { periodsWithoutMajority } from "./majority.ts";
import { lengthOf, loadPeriods, overlapWith, type Period } from "./periods.ts";
import { patternOf } from "./tracks.ts";

type IsWrite = (f: string, argument: Json) => boolean | undefined;

/** The longest gap of the probes. A run without probes has only the longest time without a successful write. */
export function longestOutageIn(history: History, isWrite: IsWrite): OutageSummary | undefined {
  const { probes } = history.columns;
  if (probes === undefined) return longestWithoutWrite(history, isWrite);
  const gaps = gapsIn(probes);
  const longest = longestOf(gaps);
  // A shorter gap that never ended may have become the longest.
  return longest && summaryOfGap(history, { ...longest, isUnfinished: gaps.some((gap) => gap.isUnfinished) });
}

export function summaryOfGap(history: History, gap: Wait): OutageSummary {
  const { from, until, kind, isUnfinished, stalled } = gap;
  const length = until - from;
  // Another kind may stop a little later, and come back a little sooner.
  const isPartial = history.columns.probes?.some(
    ({ ok, end }) => ok && Math.abs(nanosOf(end) - (from + until) / 2) < length / 4,
  );
  const error = commonestErrorIn(history, gap);
  return {
    source: "probes",
    from,
    length,
    least: length - stalled,
    ...(!isUnfinished && { most: length }),
    ...unavoidableIn(history, gap),
    ...(isPartial && { f: kind }),
    ...(error !== undefined && { error }),
  };
}

function longestWithoutWrite(history: History, isWrite: IsWrite): OutageSummary | undefined {
  const successes: Nanos[] = [];
  for (const { f, type, input, completeTime } of history.operations())
    if (type === "ok" && isWrite(f, input)) successes.push(completeTime);
  successes.sort((a, b) => a - b);
  const longest = longestOf(
    loadPeriods(history).flatMap(({ from, until }) => {
      const own = successes.filter((time) => from <= time && time <= until);
      const end = Math.min(until, history.end);
      return own.map((time, i) => ({ from: time, until: own[i + 1] ?? end }));
    }),
  );
  if (longest === undefined) return undefined;
  const { from, until } = longest;
  const length = until - from;
  const hasEnded = successes.includes(until);
  return {
    source: "writes",
    from,
    length,
    least: 0,
    ...(hasEnded && { most: length }),
    ...unavoidableIn(history, longest),
  };
}

/** The parts of a period in which the faults left no majority. */
export function unavoidableParts(history: History, period: Period): Period[] {
  return overlapWith(periodsWithoutMajority(history, injectedIn(history)), period);
}

function unavoidableIn(
  history: History,
  period: Period,
): Pick<OutageSummary, "unavoidable" | "isOfLoneNode"> {
  const unavoidable = lengthOf(unavoidableParts(history, period));
  if (unavoidable === 0) return { unavoidable };
  // Words about a majority would be wrong for a node without peers, and for the only nodes that clients have asked.
  const ofReplicas = overlapWith(periodsWithoutMajority(history, injectedIn(history), true), period);
  return { unavoidable, ...(lengthOf(ofReplicas) < unavoidable && { isOfLoneNode: true }) };
}

/** The first line of the error that the operations of this time got most often. */
function commonestErrorIn(history: History, { from, until }: Period): string | undefined {
  const errors: string[] = [];
  for (const { invokeTime, error } of history.operations())
    if (error && from <= invokeTime && invokeTime < until) errors.push(error);
  const [commonest] = [...groupBy(errors, patternOf).values()].sort((a, b) => b.length - a.length);
  return commonest?.[0].split("\n", 1)[0];
}
