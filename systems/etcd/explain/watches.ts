/** That a watch which got wrong events had to be served from the store's history. */
import type { Anomaly } from "../../../core/checker.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { heardAt, type Stream, streamsOf } from "../../../reports/explain/watches.ts";
import { at, counted, whose } from "../../../reports/html/format.ts";

export const MISSING: ReadonlySet<string> = new Set(["missed event", "event behind a bookmark"]);

/** `watchMaxEvents` is how many events a response has room for, if that is known. */
export function tellReplayed(
  history: Pick<History, "client">,
  anomaly: Anomaly,
  witness: readonly Operation[],
  watchMaxEvents = Number.POSITIVE_INFINITY,
): Deed[] {
  const watch = witness.find((operation) => heardAt(operation, anomaly.time) !== undefined);
  const [, revision] = /of revision (\d+)/.exec(anomaly.explanation) ?? [];
  if (watch === undefined) return [];
  const { node = "" } = watch;
  const [stream] = streamsOf(history, anomaly, watch);
  const created = stream?.heard.find(({ response }) => response.kind === "created");
  const found: Deed[] = [];
  if (created !== undefined && stream !== undefined && stream.start > 0) {
    const known = created.response.revision;
    const inPieces =
      watchMaxEvents <= known - stream.start
        ? `, at most ${counted(watchMaxEvents, "event")} at a time (but never a part of a revision)`
        : "";
    const compact = witness.find(({ f }) => f === "compact");
    const kept = Number(fields(compact?.input ?? null).revision);
    if (compact !== undefined && kept > Number(revision) && compact.completeTime <= created.time)
      found.push({
        time: created.time,
        sentence: `When the watch was opened, ${whose(compact)} had been answered already: revision ${revision} was not in the store's history any more. The watch should have ended with an error; instead ${node} went on with later revisions, and told nobody.`,
      });
    else if (Number(revision) <= known)
      found.push({
        time: watch.invokeTime,
        sentence: `When the watch was opened, ${node} had come to revision ${known} already: ${stream.start === known ? `revision ${known}` : `revisions ${stream.start} to ${known}`} had to be taken from the store's history${inPieces}, and only later ones could be told as they came.${unfitting(stream, Number(revision), watchMaxEvents, anomaly)}`,
      });
  }
  const compact = witness.find(
    ({ f, type, input }) => f === "compact" && type === "ok" && fields(input).revision === Number(revision),
  );
  const isBefore = compact !== undefined && compact.completeTime <= Number(created?.time);
  if (
    isBefore &&
    (anomaly.name === "missed delete at a compaction" || anomaly.explanation.includes('never got "delete '))
  )
    found.push({
      time: compact.completeTime,
      sentence: `Before the watch was opened, ${whose(compact)} had compacted the history at revision ${revision}, answered at ${at(compact.completeTime)}: what was deleted at that very revision has to stay in the history, but was missing when the watch caught up from there.`,
    });
  return found;
}

/** That what is missing is the very change after a response that had no room for more. */
function unfitting({ heard }: Stream, missing: number, most: number, { name }: Anomaly): string {
  const before = heard.findLast(({ response }) => response.events.some(({ revision }) => revision < missing));
  const events = before?.response.events ?? [];
  const last = events.at(-1)?.revision ?? missing;
  return MISSING.has(name) && last < missing && events.length >= most
    ? ` The response that ended with revision ${last} was full, and revision ${missing} was the first that did not fit: the next response had to begin with it, but skipped it.`
    : "";
}
