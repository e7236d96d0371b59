/** What had become durable on a node's disk and what had not, as the simulator saw it; of other runs nothing is known. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { strings } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { lostBy } from "../../../reports/explain/fault-effects.ts";
import { ENDS } from "../../../reports/explain/scene.ts";
import { at } from "../../../reports/html/format.ts";

type Seen = Pick<FinishedRun, "trace">;

/** What a node had given its disk to keep. */
interface Copy {
  /** Of the last entry that was written along with it. */
  readonly term: number;
  readonly written: Nanos;
  /** When it had become durable; undefined if it had not. */
  readonly synced: Nanos | undefined;
}

/** Of an entry of a node's log, as it was by then; undefined if the node had none there, or had cut it off. */
export function copyOf({ trace }: Seen, node: NodeId, index: number, by: Nanos): Copy | undefined {
  let copy: (Copy & { readonly place: string }) | undefined;
  for (const { time, node: of, kind, detail } of trace) {
    if (time > by) break;
    if (of !== node) continue;
    const place = `${detail.first} ${detail.last} ${detail.of}`;
    if (kind === "written" && Number(detail.first) <= index)
      copy =
        Number(detail.last) >= index
          ? { term: Number(detail.of), written: time, synced: undefined, place }
          : undefined;
    else if (kind === "synced" && copy?.place === place) copy = { ...copy, synced: copy.synced ?? time };
    // What a node has read back is durable.
    else if (kind === "recovered" && copy !== undefined)
      copy = Number(detail.last) < index ? undefined : { ...copy, synced: copy.synced ?? time };
  }
  return copy;
}

/** Of an entry that a node counted before it was durable there: what its disk was at. */
export function tellUnsynced(
  run: Seen,
  { node, index, time }: { readonly node: NodeId; readonly index: number; readonly time: Nanos },
): string[] {
  if (!run.trace.some(({ kind }) => kind === "written")) return [];
  const copy = copyOf(run, node, index, time);
  if (copy?.synced !== undefined) return [];
  const state =
    copy === undefined
      ? `${node} had not begun to write entry ${index} to its disk yet`
      : `${node} had begun to write entry ${index} to its disk at ${at(copy.written)}, and no fsync of that had ended yet`;
  const finished = run.trace.findLast(
    (event) =>
      event.kind === "synced" &&
      event.node === node &&
      event.time === time &&
      Number(event.detail.last) < index,
  );
  return [
    finished === undefined
      ? `${state}.`
      : `${state}. What had become durable in that moment was an earlier write, up to entry ${String(finished.detail.last)}: it counted entry ${index} along with that, though an fsync vouches only for what had been written before it began.`,
  ];
}

const DURABLE_FIRST = "A vote may be sent only once it is durable.";

/** Why a node that was started again does not know the vote that it had told others of. */
export function tellForgottenVote(run: Seen, node: NodeId, time: Nanos): string[] {
  const { trace } = run;
  const end = trace.findLast((event) => event.node === node && event.time <= time && ENDS.has(event.kind));
  const word = trace.findLast(
    (event) => event.kind === "vote-sent" && event.node === node && event.time <= (end?.time ?? time),
  );
  if (end === undefined || word === undefined) return [];
  const vote = trace.filter(
    ({ node: by, detail }) => by === node && detail.term === word.detail.term && Number(detail.vote) > 0,
  );
  const [written, synced] = ["written", "synced"].map(
    (step) => vote.find(({ kind, time: done }) => kind === step && done <= end.time)?.time,
  );
  const { term, to, isOwn } = word.detail;
  const sent = `At ${at(word.time)} ${node} had ${isOwn ? `voted for itself in term ${term} and asked the others for their votes` : `sent its vote of term ${term} to ${to}`}`;
  const back = trace.findLast(
    (event) => event.kind === "recovered" && event.node === node && event.time <= time,
  );
  const isTermKept = back === undefined || back.detail.term === term;
  const lacks = isTermKept
    ? "It came back with that term but without the vote: so it had left the vote out of what it wrote, or did not read it back."
    : `It came back with neither that term nor the vote: so it had not written them down, or did not read them back.`;
  const unreadable = tellUnreadable(run, node, time);
  const skipped = vote.find((event) => event.kind === "not-written" && event.time <= end.time);
  if (skipped !== undefined)
    return [
      `${sent}. At ${at(skipped.time)} raft had handed that term and vote, with no entry, to the write-ahead log, which reported them as saved but wrote no byte to the disk. Term and vote have to be made durable whenever they change, also with no entry to go along with. When ${node} went down, at ${at(end.time)}, no later write had become durable to make up for it.`,
    ];
  if (end.kind !== "power-lost" && unreadable.length === 0 && written !== undefined)
    return [`${sent}. It was killed at ${at(end.time)}, which takes nothing from a disk. ${lacks}`];
  if (written === undefined)
    return [
      `${sent}, before it had given that vote to its disk, and went down at ${at(end.time)}. ${DURABLE_FIRST}`,
    ];
  if (unreadable.length === 0 && lostBy([end.detail]) === "")
    return [
      `${sent}. When it lost its power, at ${at(end.time)}, all that it had written was synced. ${lacks}`,
    ];
  if (synced === undefined)
    return [
      `${sent}, while that vote was still being written to its disk (since ${at(written)}). At ${at(end.time)} it lost its power, and with it what was not durable yet. ${DURABLE_FIRST}`,
    ];
  if (isOfLog(end.detail.gone))
    return [
      `${sent}. That vote had gone into a new file of the write-ahead log, which had been synced at ${at(synced)}, but not the directory with the file's name: when ${node} lost its power, at ${at(end.time)}, that name was lost, and with it all that the file held.`,
    ];
  const half = back && isOfLog(end.detail.files) ? keptHalf(run, back, end.time) : undefined;
  if (half !== undefined)
    return [
      `${sent}. That vote had been durable on its disk since ${at(synced)}. ${half} Term and vote are written again along with later entries, and the last record of them counts: so what it read in that damaged place can have replaced the vote.`,
    ];
  if (unreadable.length === 0)
    return [`${sent}; its write for that had been synced at ${at(synced)}. ${lacks}`];
  return [`${sent}. That vote had been durable on its disk since ${at(synced)}.`, ...unreadable];
}

/** Whether one of these files is a part of a write-ahead log. */
export function isOfLog(files: Json | undefined): boolean {
  return strings(files).some((file) => file.startsWith("wal/"));
}

/** That a node, which came `back` from a loss of power that cost pages of its log, took a write for whole that was not synced. */
function keptHalf(run: Seen, back: Seen["trace"][number], outage: Nanos): string | undefined {
  const { node, detail } = back;
  const copy = copyOf(run, node, Number(detail.last), outage);
  return copy === undefined || copy.synced !== undefined || Number(detail.torn) > 0
    ? undefined
    : `The loss of power at ${at(outage)} took a part of its last write, that of entry ${String(detail.last)}, begun at ${at(copy.written)}. That is what checksums are for: such a write has to be found damaged and dropped. But ${node} found no damage, and kept the entry.`;
}

/** That a node went on writing behind a damaged place of its log, and cannot read what it wrote there. */
export function tellUnreadable({ trace }: Seen, node: NodeId, time: Nanos): string[] {
  const own = trace.filter((event) => event.node === node && event.time <= time);
  const starts = own.filter(({ kind, detail }) => kind === "recovered" && Number(detail.torn) > 0);
  const [first, last] = [starts[0], starts.at(-1)];
  const now = own.findLast(({ kind }) => kind === "recovered");
  if (now !== undefined && now === last && first === last) return tellOverlooked(own, now);
  if (first === undefined || last === undefined || first === last || last !== now) return [];
  if (own.some(({ kind, time: done }) => kind === "wal-repaired" && done >= first.time)) return [];
  const cause = own.findLast(({ kind, time: done }) => ENDS.has(kind) && done <= first.time);
  const synced = own.filter(
    ({ kind, time: done }) => kind === "synced" && done > first.time && done < last.time,
  );
  const kept = [
    ["term", "term"],
    ["last", "new entries up to"],
  ].flatMap(([field = "", words]) => {
    const newest = synced.findLast(({ detail }) => Number(detail[field]) > Number(first.detail[field]));
    return newest === undefined ? [] : `${words} ${String(newest.detail[field])}, by ${at(newest.time)}`;
  });
  const since = cause === undefined ? "" : `, since it had lost its power at ${at(cause.time)}`;
  return [
    `When it had read its log at ${at(first.time)}, after an earlier restart, the end of that was damaged${since}: the last ${String(first.detail.torn)} bytes could not be read. It should have cut them off, but left them there and wrote on behind them. At its last start, at ${at(last.time)}, it could read its log up to that place again and no further, so all that it had synced since${kept.length === 0 ? "" : ` (${kept.join("; ")})`} was out of its reach, though that was on the disk.`,
  ];
}

/** Of a node that ended at `time` for damage amid its log: that it had left a torn end there, and written on behind it. */
export function tellLeftTail({ trace }: Seen, node: NodeId, time: Nanos, reason: string): string[] {
  const own = trace.filter((event) => event.node === node && event.time <= time);
  const start = own.findLast(({ kind, detail }) => kind === "recovered" && Number(detail.torn) > 0);
  if (start === undefined || !reason.includes(".wal is damaged")) return [];
  // A node cuts before it reports what it has read.
  const began = own.findLast((event) => event.kind === "process-started" && event.time <= start.time);
  if (own.some(({ kind, time: done }) => kind === "wal-repaired" && done >= Number(began?.time))) return [];
  return [
    `When it had read its log at ${at(start.time)}, after an earlier restart, the last ${String(start.detail.torn)} bytes could not be read: a torn end, as a loss of power leaves it. It should have cut them off, but left them there and wrote on behind them. So now the damage was in the middle of the log, where a node rightly refuses to go on.`,
  ];
}

/** That the damage which a node found `now` is older than its last start, at which it had noticed none. */
function tellOverlooked(own: Seen["trace"], now: Seen["trace"][number]): string[] {
  const damage = own.findLast(({ kind, detail }) => kind === "power-lost" && isOfLog(detail.files));
  const start = own.find(({ kind, time }) => kind === "recovered" && time >= Number(damage?.time));
  if (damage === undefined || start === undefined || start === now) return [];
  return [
    `The loss of power at ${at(damage.time)} had damaged the end of its log, and no later one did. When ${now.node} read the log after that, at ${at(start.time)}, it noticed no damage, cut nothing off, and wrote on behind that place; but a write that is not whole has to be found by its checksum, and cut off. At ${at(now.time)} it could not read the last ${String(now.detail.torn)} bytes, and with them lost what it had synced since.`,
  ];
}

/** What a node's disk had held when its process had last ended before that moment. */
export function tellStored({ trace }: Seen, node: NodeId, time: Nanos): string[] {
  const own = trace.filter((event) => event.node === node && event.time < time);
  const durable = own.findLast(({ kind, detail }) => kind === "synced" && "last" in detail)?.detail.last;
  const snapshot = own.findLast(({ kind }) => kind === "snapshot-saved")?.detail.index;
  const segment = own.findLast(({ kind }) => kind === "segment-cut")?.detail.firstIndex;
  if (durable === undefined) return [];
  const facts = [
    `its log had been durable up to entry ${String(durable)}`,
    ...(snapshot === undefined ? [] : [`its newest snapshot went up to entry ${String(snapshot)}`]),
    ...(segment === undefined
      ? []
      : [`the newest file of its log was for entries from ${String(segment)} on`]),
  ];
  return [`Before ${node} went down, ${facts.join("; ")}.`];
}
