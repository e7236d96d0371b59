/**
 * The stalls that count as no outage, because their kind of operation may wait on purpose. Only a workload with
 * unconditional writes declares that it does not, so the history of any other workload leaves the question open.
 */
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { lowerMedian } from "../statistics.ts";
import { HANG, patienceFor, STALL } from "./hang.ts";
import { type Period, periodAt } from "./periods.ts";
import { isWait, PAUSING } from "./requests.ts";
import { outsideStalls, type Track } from "./tracks.ts";

/** A time in which a request of this kind waited, and none was served. */
export interface Stall {
  readonly f: string;
  readonly from: Nanos;
  readonly length: Nanos;
}

/** The longest such stall of each kind that has any, outside the `outages`. The built-in waits are known to be no stalls. */
export function excusedStallsIn(
  history: History,
  {
    tracks,
    load,
    outages,
  }: Readonly<{ tracks: readonly Track[]; load: readonly Period[]; outages: readonly Period[] }>,
): Stall[] {
  return tracks.flatMap((track) => {
    const { f, served, habit } = track;
    const stalls = [...(habit?.waits ?? []), ...takenForUsual(history, track)]
      .map(({ sent, ended }) => ({ f, from: sent, length: Math.min(served.gapAt(sent).until, ended) - sent }))
      .filter(({ from, length }) => length > STALL && periodAt(load, from) !== undefined)
      .filter(
        ({ from, length }) =>
          !outages.some((each) => each.from < from + length / 2 && from + length / 2 < each.until),
      );
    if (stalls.length === 0 || waitsOnPurpose(history, f)) return [];
    return stalls.reduce((longest, each) => (each.length > longest.length ? each : longest));
  });
}

function waitsOnPurpose({ client }: History, f: string): boolean {
  return client.some(
    (each) => each.f === f && (isWait(each) || (f === PAUSING && "think" in Object(each.input))),
  );
}

/** The successes of a kind whose usual latency is that of its stalls, since it is far faster between them. */
function takenForUsual(history: History, { f, latency }: Track): Readonly<Record<"sent" | "ended", Nanos>>[] {
  if (latency <= HANG.least) return [];
  const { columns } = history;
  const rows = [...history.rows].filter(
    (row) => columns.type[row] === 0 && columns.functions[columns.f[row] as number] === f,
  );
  const timesOf = (row: number) => ({
    sent: columns.invokeTime[row] as Nanos,
    ended: columns.completeTime[row] as Nanos,
  });
  const well = lowerMedian(
    outsideStalls(columns, rows)
      .map(timesOf)
      .map(({ sent, ended }) => ended - sent),
  );
  return latency > patienceFor(well) ? rows.map(timesOf) : [];
}
