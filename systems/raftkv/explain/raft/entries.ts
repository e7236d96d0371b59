/** Why a log held what it must not, or had lost what it must keep. */

import type { Fields } from "../../../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import { lostBy } from "../../../../reports/explain/fault-effects.ts";
import type { Reign } from "../../../../reports/explain/leadership.ts";
import { ENDS } from "../../../../reports/explain/scene.ts";
import { at, listed } from "../../../../reports/html/format.ts";
import { copyOf } from "../disks.ts";
import { confirmations, entries, isOfTerm } from "../violations.ts";
import type { Event, Moment, Seen, Stage } from "./moment.ts";

/** That a node had cut off its log what it knew to be committed, and has not got that back. */
export function belowCommit(run: Seen, { node, time, index }: Moment): string[] | undefined {
  const cut = cutOf(run, { node, time, index: index + 1 });
  if (cut === undefined || Number(copyOf(run, node, index + 1, time)?.written) > cut.time) return undefined;
  return [
    `${node} had learnt from its leader that entry ${index + 1} is committed while it still had that; the cut of ${at(cut.time)} took it away, and nothing had brought it back. A node takes no more for committed than its log holds: when it was now told how far the log is committed, its own position fell back to entry ${index}.`,
  ];
}

/** When and how a node's process had ended last. */
function endOf(trace: Seen["trace"], node: NodeId, by: Nanos): Event | undefined {
  return trace.findLast((event) => event.node === node && event.time <= by && ENDS.has(event.kind));
}

/** Of a leader that is not the only one of its term. */
export function twoAuthors({ reigns }: Stage, { node, term, time }: Moment): string[] {
  const leaders = reigns
    .filter((reign) => reign.term === term && reign.from <= time)
    .map((reign) => reign.node);
  return leaders.length > 1 && leaders.includes(node)
    ? [`As leaders of term ${term}, ${listed(leaders)} each wrote entries of their own.`]
    : [];
}

/** An entry that differs may be what a node read back from its disk. */
export function reread({ trace }: Seen, { time, node, index }: Moment): string[] {
  // It says nothing until it has read its log.
  const start = trace.findLast(
    (event) => event.node === node && event.time < time && event.kind !== "recovered",
  );
  const end = endOf(trace, node, time);
  if (start?.kind !== "process-started" || end?.kind !== "power-lost") return [];
  const copy = copyOf({ trace }, node, index, end.time);
  const half =
    copy !== undefined && copy.synced === undefined
      ? `. It had begun to write entry ${index} at ${at(copy.written)}, and not finished: of such an entry only a part may be on the disk. That is what its checksum is for: it has to be found damaged and dropped, but ${node} kept it`
      : "";
  return [
    `${node} had been started again at ${at(start.time)}, and had now read back what the loss of its power at ${at(end.time)} had left of its log${half}.`,
  ];
}

/** Each time that a node lost its power, with what it lost: an earlier loss may show only at a later start. */
export function outages({ trace }: Seen, { time, node }: Moment): string[] {
  const ends = trace.filter(
    (event) => event.node === node && event.time <= time && event.kind === "power-lost",
  );
  const told = ends.map((end) => `at ${at(end.time)}${lostBy([end.detail as Fields])}`);
  return told.length < 2 ? [] : [`${node} had lost its power ${told.length} times: ${told.join("; ")}.`];
}

/** A leader may have counted on what a node no longer has. */
export function promised({ messages }: Seen, { time, node, index }: Moment): string[] {
  // It may be a term or a vote that is gone.
  if (index === 0) return [];
  const first = confirmations(messages).find(
    ({ from, sent, index: last }) => from === node && sent <= time && last >= index,
  );
  return first === undefined
    ? []
    : [`At ${at(first.sent)} ${node} had told ${first.to} of having entry ${index}.`];
}

/** When a node had last cut an entry off its log. */
export function cutOf(
  { trace }: Pick<Seen, "trace">,
  { time, node, index }: Pick<Moment, "time" | "node" | "index">,
): Event | undefined {
  return trace.findLast(
    ({ kind, node: by, time: done, detail }) =>
      kind === "log-truncated" &&
      by === node &&
      done <= time &&
      Number(detail.from) <= index &&
      Number(detail.previousLast) >= index,
  );
}

/** An entry that a node had cut off its log, and has again after a restart. */
export function returned(run: Pick<Seen, "trace">, { time, node, index }: Moment): string[] {
  const cut = cutOf(run, { time, node, index });
  const start = run.trace.findLast(
    (event) => event.node === node && event.time <= time && event.kind === "process-started",
  );
  if (cut === undefined || start === undefined || start.time < cut.time) return [];
  const isReplaced = run.trace.some(
    ({ kind, node: by, time: done, detail }) =>
      kind === "written" &&
      by === node &&
      done >= cut.time &&
      done <= start.time &&
      detail.last === index - 1,
  );
  const found = isReplaced
    ? ` The new entry ${index - 1}, which it had written in the place of what it cut off, was there after the restart: so what it had written was not lost, but its log was read back wrongly. When a log is read, an entry that was written again must replace all from there on.`
    : "";
  return [
    `${node} had cut ${entries(cut)} off its log at ${at(cut.time)}; after the restart entry ${index} was back.${found}`,
  ];
}

/** An entry that a node had had, and cut off its log since without writing it anew. */
export function recut(run: Seen, moment: Moment): string[] | undefined {
  const { node, index, time } = moment;
  const cut = cutOf(run, moment);
  // What a leader of a later term had it cut off was another entry.
  if (cut === undefined || (copyOf(run, node, index, time) !== undefined && !isOfTerm(run.trace, cut)))
    return undefined;
  return [
    `${node} had appended entry ${index}, but had cut ${entries(cut)} off its log at ${at(cut.time)}, and had no durable copy of it since: what it had written before that cut does not count any more. Its acknowledgement of that entry stood all the same.`,
  ];
}

export function alone({ nodes }: Stage, { node }: Moment): string[] {
  return nodes.length > 1
    ? []
    : [
        `${node} is the only member: what it counts is committed at once, and can be confirmed though it is on no disk.`,
      ];
}

/** Each takes a pass over the trace. */
const WORDS_TRIED = 50;

/** That a follower, too, spoke of having an entry that was not on its disk yet. */
export function alike({ trace, messages }: Seen, { node, time }: Moment): string[] {
  const isUnsynced = (from: NodeId, index: number, by: Nanos): boolean => {
    const copy = copyOf({ trace }, from, index, by);
    return copy !== undefined && copy.synced === undefined;
  };
  const word = confirmations(messages)
    .filter(({ sent }) => sent >= time)
    .slice(0, WORDS_TRIED)
    .find(({ from, index, sent }) => from !== node && isUnsynced(from, index, sent));
  return word === undefined
    ? []
    : [
        `It is not a matter of one node or role: ${word.sent > time ? "after that moment (with which the table of logs ends), " : ""}at ${at(word.sent)} ${word.from} told ${word.to} of having entry ${word.index}, which was still being written to its disk.`,
      ];
}

/** A follower that took an entry although the one before is another in its own log. */
export function mismatched(
  { trace, messages }: Seen,
  { reigns }: Stage,
  { node, time, index }: Moment,
): string[] {
  const append = messages.find(
    ({ to, arrived, what }) =>
      to === node && arrived === time && new RegExp(`^append ${index}\\b`).test(what),
  );
  return append === undefined
    ? []
    : [
        `At ${at(time)} ${node} took entry ${index} from ${append.from}, though its own entry ${index - 1} has another term than the leader's: a follower has to compare the term of the previous entry, and refuse if it differs.${ownBefore(trace, reigns, { node, index, time })}`,
      ];
}

/** Who had written the entry of a node's own log before that place. */
function ownBefore(
  trace: Seen["trace"],
  reigns: readonly Reign[],
  { node, index, time }: Pick<Moment, "node" | "index" | "time">,
): string {
  const last = trace.findLast(
    ({ kind, node: by, time: done, detail }) =>
      kind === "written" && by === node && done < time && Number(detail.last) === index - 1,
  );
  const reign = reigns.find(({ term }) => term === last?.detail.of);
  return reign === undefined
    ? ""
    : ` Its own entry ${index - 1} had been written by ${reign.node === node ? "itself" : reign.node} as leader of term ${reign.term}, and the leader of a later term had put another in that place on other nodes.`;
}
