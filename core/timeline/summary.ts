/** The longest outage of a run, as its result stores it. */
import type { History } from "../history/history.ts";
import type { OutageSummary } from "../result/outage.ts";
import type { Outage } from "./outages.ts";
import { type Timeline, timelineOf } from "./timeline.ts";
import { commonestErrorOf } from "./tracks.ts";

/** Null if the clients saw no outage. */
export function longestOutageIn(history: History): OutageSummary | null {
  const timeline = timelineOf(history);
  const outage = timeline.longestOutage;
  const rival = timeline.rivalOutage;
  return outage === undefined ? null : { ...summaryOfOutage(timeline, outage), ...(rival && { rival }) };
}

export function summaryOfOutage(timeline: Timeline, outage: Outage): OutageSummary {
  const { from, length, least, most, isOpen, f, misses } = outage;
  const error = commonestErrorOf(misses);
  return {
    from,
    length,
    least,
    ...(!isOpen && { most }),
    unavoidable: timeline.unavoidable(outage),
    ...(timeline.isOfLoneNode(outage) && { isOfLoneNode: true }),
    ...(f !== undefined && { f }),
    ...(error !== undefined && { error }),
  };
}
