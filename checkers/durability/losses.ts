/**
 * Finds the acknowledged writes that are gone. A read that lacks a write may merely be stale, so a write counts as gone
 * only if a read lacks it after a *recovery*, and no read since that recovery has it. A recovery is:
 *
 * - the end of `heal-all`;
 * - the end of a fault, for a read on a node that has since acknowledged a write, if it had also acknowledged this one
 *   or the fault hit both nodes;
 * - for a list, its last read, if that has an element that was appended after the write, with a fault in between.
 */
import { faultCall } from "../../core/history/fault-call.ts";
import { type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Nanos, Op, Signature } from "../../core/history/op.ts";
import type { Entries, Ledger, Read, Write } from "./ledger.ts";

export interface Loss {
  readonly write: Write;
  /** The first and the last read that lack it. */
  readonly first: Read;
  readonly last: Read;
  /** How long after the recovery the last was invoked. */
  readonly missingFor: Nanos;
}

/** The entries of one key, without the writes that failed. */
export interface Track {
  readonly writes: Write[];
  readonly reads: Read[];
}

interface Recovery {
  readonly time: Nanos;
  /** Whether it says something of this write and this read. */
  concerns(write: Write, read: Read): boolean;
}

/** How many of the writes that a register lacks are examined. The earlier ones were overwritten anyway. */
const LATEST = 8;

export function tracksOf({ writes, reads }: Entries): Map<Json, Track> {
  const tracks = new Map<Json, Track>();
  for (const write of writes) {
    if (write.by.type === "fail") continue;
    const track = tracks.get(write.key) ?? { writes: [], reads: [] };
    tracks.set(write.key, track);
    track.writes.push(write);
  }
  for (const read of reads) tracks.get(read.key)?.reads.push(read);
  return tracks;
}

export function isAcknowledged({ by, isIntermediate }: Write): boolean {
  return by.type === "ok" && isIntermediate !== true;
}

/** The end of the last `heal-all`, if all nodes came back and no fault followed. */
export function lastHeal({ nemesis }: Pick<History, "nemesis">): Op | undefined {
  const last = nemesis.findLast((event) => isHeal(event) || faultCall(event.f).verb === "start");
  return last && isHeal(last) ? last : undefined;
}

function isHeal({ f, type, value }: Op): boolean {
  return f === "heal-all" && type === "ok" && fields(value).recovered !== null;
}

/** Each write once, by the time of its first proof. */
export function lossesIn(
  history: History,
  tracks: readonly Track[],
  { isList, isGrowing }: Pick<Ledger<Signature>, "isList" | "isGrowing">,
): Loss[] {
  const spans = faultSpans(history).filter(({ refused }) => refused === undefined);
  const recoveries: Recovery[] = [
    ...history.nemesis.filter(isHeal).map(({ time }) => ({ time, concerns: () => true })),
    ...spans.map((span) => endOf(span, tracks)),
  ].sort((a, b) => a.time - b.time);
  const losses = new Map<Write, Loss>();
  for (const { writes, reads: attempts } of tracks) {
    const reads = attempts.filter(({ value }) => value !== undefined);
    const compare = isList ? inList() : isGrowing ? inGrowing : inRegister(writes);
    const forks = isList ? forkOf(writes, reads.at(-1), spans) : [];
    let from = 0;
    let lacked: Write[] | undefined;
    for (const { time, concerns } of [
      ...recoveries.filter(({ time }) => time <= (reads.at(-1)?.by.invokeTime ?? -1)),
      ...forks,
    ]) {
      for (; (reads[from] as Read).by.invokeTime < time; from++) lacked = undefined;
      const first = reads[from] as Read;
      lacked ??= writes.filter(
        (write) =>
          isAcknowledged(write) &&
          write.by.completeIndex < first.by.invokeIndex &&
          compare(write, first, time) === "lacks",
      );
      for (const write of lacked.filter(({ by }) => by.invokeTime <= time).slice(isList ? 0 : -LATEST)) {
        const since = reads.slice(from);
        if (since.some((read) => compare(write, read, time) === "has")) continue;
        const lacking = since.filter(
          (read) => compare(write, read, time) === "lacks" && concerns(write, read),
        );
        const [proof, last] = [lacking[0], lacking.at(-1)];
        if (proof === undefined || last === undefined) continue;
        // Reads may be stale for a while after each fault, so the time counts from the last.
        const latest = recoveries.findLast((each) => each.time <= last.by.invokeTime)?.time ?? time;
        losses.set(write, {
          write,
          first: losses.get(write)?.first ?? proof,
          last,
          missingFor: last.by.invokeTime - latest,
        });
      }
    }
  }
  return [...losses.values()].sort(
    (a, b) =>
      a.first.by.completeIndex - b.first.by.completeIndex ||
      b.write.by.completeIndex - a.write.by.completeIndex,
  );
}

/** A node that has just restarted may not have replayed its log. One that has acknowledged another write has. */
function endOf({ from, until, nodes }: FaultSpan, tracks: readonly Track[]): Recovery {
  const served = new Map<string, number>();
  const servedBy = (node: string): number => {
    const first =
      served.get(node) ??
      tracks
        .flatMap(({ writes }) => writes)
        .filter(({ by }) => by.type === "ok" && (by.node ?? "") === node && by.invokeTime >= until)
        .reduce((least, { by }) => Math.min(least, by.completeIndex), Number.POSITIVE_INFINITY);
    served.set(node, first);
    return first;
  };
  return {
    time: until,
    concerns: ({ by: { node = "", invokeTime } }, { by: { node: reader = "", invokeIndex } }) =>
      invokeTime <= from &&
      (node === reader || (nodes.includes(node) && nodes.includes(reader))) &&
      servedBy(reader) < invokeIndex,
  };
}

function forkOf(writes: readonly Write[], last: Read | undefined, spans: readonly FaultSpan[]): Recovery[] {
  const elements = last && elementsOf(last);
  const newest = writes.findLast(({ value }) => elements?.has(value))?.by;
  if (last === undefined || newest === undefined) return [];
  const concerns = ({ by }: Write): boolean =>
    by.completeIndex < newest.invokeIndex &&
    spans.some(({ from, until }) => until >= by.invokeTime && from <= newest.completeTime);
  return [{ time: last.by.invokeTime, concerns }];
}

/** Undefined if the read tells neither. */
type Comparison = (write: Write, read: Read, recovered: Nanos) => "has" | "lacks" | undefined;

function inList(): Comparison {
  const elements = new Map<Read, ReadonlySet<Json>>();
  return ({ value }, read) => {
    if (!elements.has(read)) elements.set(read, elementsOf(read));
    return elements.get(read)?.has(value) ? "has" : "lacks";
  };
}

function inGrowing(write: Write, read: Read): "has" | "lacks" {
  return Number(read.value) < Number(write.value) ? "lacks" : "has";
}

function elementsOf({ value }: Read): ReadonlySet<Json> {
  return new Set(Array.isArray(value) ? value : []);
}

/** A register lacks a write if its value is certainly older. One that was written since the recovery hides the answer. */
function inRegister(writes: readonly Write[]): Comparison {
  const writers = new Map<Json | undefined, Write[]>([[null, []]]);
  for (const write of writes) if (!writers.get(write.value)?.push(write)) writers.set(write.value, [write]);
  return (write, read, recovered) => {
    const all = writers.get(read.value);
    if (all === undefined) return undefined;
    const begun = write.begun ?? write.by.invokeIndex;
    const rivals = all.filter(({ by }) => by.type !== "ok" || by.completeIndex > begun);
    if (rivals.length === 0) return "lacks";
    return rivals.some(({ by }) => by.invokeTime <= recovered) ? "has" : undefined;
  };
}
