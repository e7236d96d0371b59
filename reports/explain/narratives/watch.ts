/** Lost watch events: where the stream broke, where it resumed, and which revision fell between. */
import type { WatchRequest, WatchSignature } from "../../../checkers/watch/signature.ts";
import type { ClientNote } from "../../../core/cluster/client-notes.ts";
import { type FaultSpan, fields, tookEffect } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND, seconds } from "../../../core/runtime/runtime.ts";
import { isCausedBy } from "../../../core/timeline/fault-outages.ts";
import { firstRevision } from "../../certificate/revisions.ts";
import type { Recording } from "../incident.ts";
import type { Row } from "../row.ts";
import type { Scene } from "../scene.ts";
import { literal } from "../values.ts";
import { keysOf, type Stream, streamsOf } from "../watches.ts";
import { eventStep, type Narrator, notesUpTo, operationStep, operationsOf } from "./narrative.ts";

const TITLE = "Lost watch event";
/** How long after its fault a reset may reach the client. */
const IN_FLIGHT = 50 * MILLISECOND;

/** A cache that is kept by a list and a watch lacks a change. */
export const staleMirror: Narrator = ({ run, scene, anomaly, window: { against } }, look) => {
  const { key, revision, seenRevision, missedRevision: missed } = anomaly.facts ?? {};
  if (look.f !== "look" || against === undefined || key === undefined || typeof missed !== "number")
    return undefined;
  const held = seenRevision === 0 ? `no ${key}` : `stale ${key}`;
  const change = changeStep(against, key, missed);
  const staleness =
    against.f === "delete" ? "which was deleted" : `as it was at revision ${seenRevision}, before the change`;
  const read = operationStep(
    look,
    { call: "cache", result: held, isLocal: true },
    `At revision ${revision}, the cache ${seenRevision === 0 ? `still lacks ${key}` : `still has ${key}, ${staleness}`}`,
  );
  const edges = [[against, look, "never delivered"]] as const;
  const gap = gapAround(notesUpTo(run, look), missed);
  if (gap === undefined)
    return {
      title: "Stale cache",
      clause: `a cache kept by list and watch lacks revision ${missed}`,
      steps: [change, read],
      edges,
    };

  const { opened, end, since, isCompacted } = gap;
  const { process, node } = look;
  const { start, time } = opened;
  const isLate = start > missed;
  // Of a watch that began in time, only this change is known to be lost.
  const lost = isLate ? stretch("revision", opened.revision + 1, start - 1) : `revision ${missed}`;
  const skipped = `skipped ${lost}, so the client's cache is stale`;
  if (end === undefined) {
    const watch = eventStep(
      look,
      { time, label: `watch from ${start}` },
      `Client ${process} watches ${node} from revision ${start}`,
    );
    return { title: TITLE, clause: `an open watch ${skipped}`, steps: [watch, change, read], edges };
  }
  const [what, happens, label] = {
    broken: ["a watch broke", "breaks", "watch broken"],
    compacted: ["a watch was canceled", "is canceled", "watch canceled"],
    "one-shot": ["a one-shot watch fired", "fires and ends", "no watch"],
  }[end.why] as [string, string, string];
  const how = isCompacted ? "after a compaction" : isLate ? "too late" : "in time";
  const resumes = !isLate
    ? `The watch resumes at revision ${start}, but ${node} skips ${missed}`
    : isCompacted
      ? `Revision ${end.revision + 1} is compacted; the watch resumes at ${start} without relisting`
      : `The watch resumes at revision ${start} instead of ${end.revision + 1}`;
  return {
    title: TITLE,
    clause: `${what}, resumed ${how} and ${skipped}`,
    steps: [
      eventStep(
        look,
        { time: end.time, until: time, label },
        `Client ${process}'s watch ${happens} after revision ${end.revision}`,
      ),
      // The write may be acknowledged after the watch has passed it.
      { ...change, time: Math.min(read.time, Math.max(against.invokeTime, Math.min(change.time, time))) },
      eventStep(look, { time, label: `resumes at ${start}` }, resumes),
      read,
    ],
    edges,
    period: [end.time, end.time],
    faults:
      end.why === "one-shot"
        ? []
        : end.why === "broken"
          ? breakersOf(scene, node, since, end.time)
          : undefined,
    isComplete: isLate,
  };
};

/** "revision 48", "revisions 48 to 52" */
function stretch(noun: string, first: number, last: number): string {
  return last > first ? `${noun}s ${first} to ${last}` : `${noun} ${first}`;
}

interface Gap {
  /** The watch that went past the revision. */
  readonly opened: ClientNote & { readonly did: "watch" };
  /** The end of the last watch that could have delivered it, which was open `since`. */
  readonly end: (ClientNote & { readonly did: "unwatch" }) | undefined;
  readonly since: Nanos;
  readonly isCompacted: boolean;
}

/** Undefined if the revision was not a watch's to deliver, or the run has no notes. */
function gapAround(all: readonly ClientNote[], missed: number): Gap | undefined {
  const notes = all.slice(
    Math.max(
      0,
      all.findLastIndex(({ did }) => did === "cache"),
    ),
  );
  const last = notes.findLastIndex((note) => note.did === "watch" && note.revision < missed);
  const opened = notes[last];
  if (opened?.did !== "watch") return undefined;
  // A watch from a compacted revision is created, and canceled before its first event.
  const isRefused = (revision: number, next?: ClientNote): boolean =>
    next?.did === "unwatch" && next.why === "compacted" && next.revision === revision;
  const previous = notes.findLastIndex(
    (note, i) =>
      i < last && note.did === "watch" && note.start <= missed && !isRefused(note.revision, notes[i + 1]),
  );
  const ends = notes.slice(previous + 1, last).filter((note) => note.did === "unwatch");
  // A break is beside the point if the change came after the watch had resumed in time.
  const matters = opened.start > missed || opened.head >= missed;
  return {
    opened,
    end: matters ? ends[0] : undefined,
    since: notes[Math.max(0, previous)]?.time ?? 0,
    isCompacted: opened.start > missed && ends.some(({ why }) => why === "compacted"),
  };
}

/** The fault that took the stream's node down while it was open, or else one that was resetting clients' connections. */
function breakersOf(
  { spans, outages }: Scene,
  node: NodeId | undefined,
  opened: Nanos,
  broken: Nanos,
): FaultSpan[] | undefined {
  const down = outages.find(
    (each) => each.node === node && each.kind === "down" && each.from >= opened && each.from <= broken,
  );
  const found = spans.filter((span) =>
    down === undefined
      ? fields(span.did).clients === true &&
        tookEffect(span) &&
        span.from <= broken &&
        broken <= span.until + IN_FLIGHT
      : isCausedBy(span, down.node, down.from),
  );
  return found.length === 0 ? undefined : found.slice(-1);
}

/** `proof` made the change or, if no write was acknowledged with it, saw it. */
export function changeStep(proof: Operation, key: Json, revision: number): Row {
  const { f, process } = proof;
  const verb = f === "delete" ? "deletes" : f === "put" ? "writes" : f === "txn" ? "changes" : undefined;
  return operationStep(
    proof,
    { call: `${verb ? f : "sees"} ${literal(key)}`, result: `rev ${revision}`, isLocal: f === "look" },
    `Client ${process} ${verb ?? "sees a change of"} ${literal(key)} at revision ${revision}`,
  );
}

/** The server went past a revision that the watch had requested. */
export const skippedEvent: Narrator = ({ run, anomaly, witness, window: { against } }, watch) => {
  const { key, revision: missed, change: kind = "change" } = anomaly.facts ?? {};
  if (watch.f !== "watch" || against === undefined || key === undefined || typeof missed !== "number")
    return undefined;
  const [stream] = streamsOf(run.history, anomaly, watch);
  const passed = stream?.around.at(-1);
  if (stream === undefined || passed === undefined) return undefined;
  const revisions = stream.heard.flatMap(({ response }) => response.events.map(({ revision }) => revision));
  const before = revisions.findLast((revision) => revision < missed);
  const after = passed.response.events.find(({ revision }) => revision >= missed)?.revision;
  const next = after === undefined ? `progress to revision ${passed.response.revision}` : `revision ${after}`;
  const upTo = after === undefined ? passed.response.revision : after - 1;
  const gap = upTo > missed ? `${missed} to ${upTo}` : missed;
  const delivered =
    after === missed
      ? `revision ${missed} without ${literal(key)}`
      : `${before === undefined ? `${next} first` : `revision ${before}, then ${next}`}, skipping ${gap}`;
  const isCompacted = witness.some(
    ({ f, input }) => f === "compact" && Number(fields(input).revision) > missed,
  );
  const compactions = witness
    .filter(({ f }) => f === "compact")
    .map((compact) => {
      const { revision } = fields(compact.input);
      return operationStep(
        compact,
        { call: `compact ${revision}` },
        `History is compacted at revision ${revision}`,
      );
    });
  const own = silentTwinOf(run, stream, missed);
  const server = watch.node ?? (own ? "the server" : "The server");
  const last = operationStep(
    watch,
    { call: "watch", result: `rev ${after ?? passed.response.revision}`, time: passed.time },
    `${own ? "A final read repeats the watch: " : ""}${server} delivers ${delivered}${isCompacted ? " without a compaction error" : ""}`,
  );
  const change = changeStep(against, key, missed);
  // A compaction loses only the delete at its own revision.
  const isOne = upTo <= missed || anomaly.name !== "missed event";
  return {
    clause: isOne ? undefined : `a watch skipped revisions ${gap}, including the ${kind} of ${literal(key)}`,
    steps: [
      own ?? openingStep(run, watch, stream),
      { ...change, time: Math.min(change.time, passed.time) },
      // What the system knows of the loss comes first.
      ...compactions.map((step) => ({ ...step, rank: 1.1 })),
      last,
    ],
    edges: [[against, watch, "never delivered"]],
  };
};

/**
 * A watch that gets no event may only be slow, so it often takes a final read to prove a loss. The step for the earlier
 * watch that this read repeats, if that watch has waited in vain for the same revision.
 */
function silentTwinOf(run: Recording, { opening, position }: Stream, missed: number): Row | undefined {
  const final = run.result?.phases?.final ?? Infinity;
  const request = opening.input.watches[position];
  if (request === undefined || request.start === 0 || opening.invokeTime < final) return undefined;
  const asked = ({ key, end, start, filters }: WatchRequest): string =>
    JSON.stringify([key, end, start, filters]);
  for (const each of operationsOf<WatchSignature>(run).toReversed()) {
    if (each.f !== "watch" || each.type !== "ok" || each.invokeTime >= final) continue;
    if (each.input.keep || each.input.continues) continue;
    const i = each.input.watches.findIndex((other) => asked(other) === asked(request));
    const heard = each.output.watches[i];
    // The revision existed when the watch was created, and nothing has come since.
    const [created, ...later] = heard?.responses ?? [];
    if (heard?.ended !== "" || created?.kind !== "created" || created.revision < missed || later.length > 0)
      continue;
    return eventStep(
      each,
      { time: each.invokeTime, label: `watch from ${request.start}` },
      `Client ${each.process} watches ${keysOf(request)} from revision ${request.start}, and gets no event in ${seconds(each.completeTime - each.invokeTime, 1)}`,
    );
  }
  return undefined;
}

/** A stream resumes the process's previous one if it has the same keys, and starts right after what that delivered. */
function openingStep(
  run: Recording,
  watch: Operation,
  { start, keys, heard, opening, position }: Stream,
): Row {
  const { process } = watch;
  const first = firstRevision(
    start,
    heard.map(({ response }) => response),
  );
  const previous = operationsOf<WatchSignature>(run)
    .filter((each) => each.f === "watch" && each.type === "ok")
    .findLast((each) => each.process === process && each.invokeIndex < opening.invokeIndex);
  const [old, own] = [previous, opening].map((each) =>
    JSON.stringify({ ...each?.input.watches[position], start: 0 }),
  );
  const { responses = [], ended = "" } = previous?.output.watches[position] ?? {};
  const reached = responses.flatMap(({ kind, revision, events }) =>
    kind === "progress" ? revision : events.map((event) => event.revision),
  );
  const time = opening.invokeTime;
  const whose = time >= (run.result?.phases?.final ?? Infinity) ? ", as one of Faultline's final reads" : "";
  return old === own && reached.at(-1) === start - 1
    ? eventStep(
        watch,
        { time, label: `resumes at ${start}` },
        `Client ${process}'s watch ${ended === "" ? "ends" : "breaks"} after revision ${start - 1}, and resumes at ${start}`,
      )
    : eventStep(
        watch,
        { time, label: `watch from ${first}` },
        `Client ${process} watches ${keys} from revision ${first}${whose}`,
      );
}

/** ZooKeeper's one-shot watch was set only after the change. */
export const lateWatch: Narrator = ({ run, witness }) => {
  const [write, compare] = ["write", "compare"].map((name) => witness.find(({ f }) => f === name));
  if (write === undefined || compare === undefined) return undefined;
  const [read, set] = notesUpTo(run, compare).slice(-2);
  if (read?.did !== "cache" || set?.did !== "watch" || set.head <= read.revision) return undefined;
  const [cached, missed] = [read.revision, read.revision + 1];
  const change = operationStep(
    write,
    { call: "write", result: `version ${missed}` },
    `Client ${write.process} writes version ${missed}`,
  );
  return {
    title: TITLE,
    clause: `a one-shot watch was set too late for ${stretch("version", missed, set.head)}, so the client's cache is stale`,
    steps: [
      eventStep(
        compare,
        { time: read.time, until: set.time, label: "no watch" },
        `Client ${compare.process} caches version ${cached}, without setting a watch`,
      ),
      { ...change, time: Math.max(read.time, Math.min(change.time, set.time)) },
      eventStep(compare, { time: set.time, label: "watch set" }, `The watch is set at version ${set.head}`),
      operationStep(
        compare,
        { call: "cache", result: `version ${cached}`, time: compare.completeTime, isLocal: true },
        `No notification has come, and the cache still has version ${cached}`,
      ),
    ],
    edges: [[write, compare, "never notified"]],
    faults: [],
    isComplete: true,
  };
};
