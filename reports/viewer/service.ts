/** What the plots of requests and of latency need to know of the whole history. Times are in microseconds. */

import type { History } from "../../core/history/history.ts";
import { longGapsIn } from "../../core/timeline/gaps.ts";
import { summaryOfGap, unavoidableParts } from "../../core/timeline/longest-outage.ts";
import { overlapWith, type Period } from "../../core/timeline/periods.ts";
import { micros } from "../html/format.ts";
import { visible } from "../html/html.ts";
import { describeOutage, lengthOfOutage } from "../longest-outage.ts";
import { type Bin, binsOf, binWidth, LEVELS, type Requests } from "./bins.ts";

export interface Service {
  /** All operations together, and then the kinds that the reader can choose, the most frequent first. */
  readonly kinds: readonly Kind[];
  readonly fastest: number;
  readonly slowest: number;
  readonly outages: readonly ServiceOutage[];
}

export interface Kind {
  readonly f: string | undefined;
  /** How many of its operations completed. */
  readonly count: number;
  /** It covers the whole run, and is set if the file lacks some operations. */
  readonly summary?: Summary | undefined;
}

export interface Summary {
  readonly bins: readonly Bin[];
  /**
   * The latencies that occurred, for each outcome and each of equally long columns of time. A column has pairs of levels:
   * the first that occurred, and the next that did not. So a million requests take little room, and no outlier is lost.
   */
  readonly levels: readonly (readonly (readonly number[])[])[];
}

interface ServiceOutage extends Period {
  readonly label: string;
  readonly text: string;
  /** The parts in which the faults left no majority. */
  readonly unavoidable: readonly Period[];
}

const MOST_SUMMARIZED_KINDS = 8;
const MOST_OUTAGES = 200;
const COLUMNS = 500;

/** Undefined if no operation completed. The axis ends at `end`. */
export function serviceIn(history: History, end: number, isSummarized: boolean): Service | undefined {
  const completed = history.client.filter(({ completeTime }) => Number.isFinite(completeTime));
  if (completed.length === 0) return undefined;
  const requests = {
    from: completed.map(({ invokeTime }) => micros(invokeTime)),
    took: completed.map(({ invokeTime, completeTime }) =>
      Math.max(0, micros(completeTime) - micros(invokeTime)),
    ),
    type: completed.map(({ type }) => (type === "ok" ? 0 : type === "fail" ? 1 : 2)),
  };
  const kindOf = (f: string | undefined, count: number): Kind => {
    const kind = { f: f && visible(f), count };
    if (!isSummarized) return kind;
    const isOwn = (row: number): boolean => f === undefined || completed[row]?.f === f;
    const bins = binsOf(requests, { from: 0, until: end, end, width: binWidth(end, end / count) }, isOwn);
    return { ...kind, summary: { bins, levels: levelsOf(requests, end, isOwn) } };
  };
  const counts = new Map<string, number>();
  for (const { f } of completed) counts.set(f, (counts.get(f) ?? 0) + 1);
  const choices = (counts.size > 1 ? [...counts] : [])
    .sort(([, a], [, b]) => b - a)
    .slice(0, isSummarized ? MOST_SUMMARIZED_KINDS : undefined);
  const slowest = requests.took.reduce((most, took) => Math.max(most, took), 1);
  return {
    kinds: [kindOf(undefined, completed.length), ...choices.map(([f, count]) => kindOf(f, count))],
    // Zero has no place on a logarithmic axis.
    fastest: requests.took.reduce((least, took) => Math.min(least, took || least), slowest),
    slowest,
    outages: outagesOf(history),
  };
}

function levelsOf(
  { from, took, type }: Requests,
  end: number,
  isOwn: (row: number) => boolean,
): Summary["levels"] {
  const seen = [0, 1, 2].map(() => Array.from({ length: COLUMNS }, () => new Set<number>()));
  for (let row = 0; row < took.length; row++) {
    if (!isOwn(row)) continue;
    const column = Math.min(COLUMNS - 1, Math.floor(((from[row] as number) / end) * COLUMNS));
    seen[type[row] as number]?.[column]?.add(Math.floor(LEVELS * Math.log10(took[row] || 1)));
  }
  const edgesOf = (levels: ReadonlySet<number>): number[] =>
    [...new Set([...levels].flatMap((level) => [level, level + 1]))]
      .filter((level) => levels.has(level) !== levels.has(level - 1))
      .sort((a, b) => a - b);
  return seen.map((columns) => columns.map(edgesOf));
}

function outagesOf(history: History): ServiceOutage[] {
  // Most outages leave a gap in both kinds of probe, and the longer gap stands for both.
  const longestFirst = longGapsIn(history.columns.probes ?? [])
    .sort((a, b) => b.until - b.from - (a.until - a.from))
    .slice(0, MOST_OUTAGES);
  const outages = longestFirst
    .filter((gap, i) => overlapWith(longestFirst.slice(0, i), gap).length === 0)
    .sort((a, b) => a.from - b.from);
  const inMicros = ({ from, until }: Period): Period => ({ from: micros(from), until: micros(until) });
  return outages.map((outage) => {
    const summary = summaryOfGap(history, outage);
    const of = summary.f === undefined ? "" : ` of some operations, such as ${visible(summary.f)}`;
    return {
      ...inMicros(outage),
      label: `outage, ${lengthOfOutage(summary)}`,
      text: `Outage${of}: ${describeOutage(summary)}`,
      unavoidable: unavoidableParts(history, outage).map(inMicros),
    };
  });
}
