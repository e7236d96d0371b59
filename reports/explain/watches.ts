/** A watch among the operations that prove something: what was asked for, and what it was told when it mattered. */
import {
  describe,
  describeRequest,
  type ObservedResponse,
  type WatchOperation,
} from "../../checkers/watch/signature.ts";
import type { Anomaly } from "../../core/checker.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { heardBy, isWatch, type WatchRecord } from "../certificate/revisions.ts";
import { at, counted, listed, whose } from "../html/format.ts";
import type { Deed } from "./scene.ts";

export interface WatchWords {
  readonly asked: readonly string[];
  /** Around the moment at which it showed; else how much there was. */
  readonly told: readonly string[];
}

/** Undefined for what is no watch. */
export function watchWords(
  history: Pick<History, "client">,
  anomaly: Anomaly,
  operation: Operation,
): WatchWords | undefined {
  if (!isWatch(operation as unknown as WatchRecord)) return undefined;
  const streams = streamsOf(history, anomaly, operation);
  const more = (operation as unknown as WatchOperation).input.watches.length - streams.length;
  const told = streams.flatMap(({ around }) => around);
  const events = streams
    .flatMap(({ heard }) => heard)
    .reduce((sum, { response }) => sum + response.events.length, 0);
  return {
    asked: [
      ...streams.map(({ request }) => request),
      ...(more > 0 ? [`and ${counted(more, "other watch", "other watches")}`] : []),
    ],
    told:
      told.length > 0
        ? told.map(({ response, time }) => `${at(time)}: ${inWords(response)}`)
        : [counted(events, "event")],
  };
}

interface Heard {
  readonly response: ObservedResponse;
  readonly time: Nanos;
}

interface Stream {
  readonly request: string;
  /** The first revision that it was to be told of; 0 for what comes next. */
  readonly start: number;
  readonly heard: readonly Heard[];
  /** The response in which it showed, after the one before. */
  readonly around: readonly Heard[];
}

/** Those of an operation's watches that are meant, if the anomaly names any. */
function streamsOf(
  { client }: Pick<History, "client">,
  { explanation, time }: Anomaly,
  operation: Operation,
): readonly Stream[] {
  const watch = operation as unknown as WatchOperation;
  const heard = heardBy(client as unknown as readonly WatchRecord[], watch);
  const all = watch.input.watches.map((request, i): Stream => {
    const responses = heard.flatMap(({ output, invokeTime }) =>
      (output.watches[i]?.responses ?? []).map((response) => ({ response, time: invokeTime + response.at })),
    );
    const last = responses.findLastIndex((one) => one.time === time);
    return {
      request: describeRequest(request),
      start: request.start,
      heard: responses,
      around: responses.slice(Math.max(0, last - 1), last + 1),
    };
  });
  const named = all.filter(({ request }) => explanation.includes(request));
  // Of two that asked for the same, one will do.
  const meant = named.find(({ around }) => around.length > 0);
  return meant === undefined ? (named.length > 0 ? named : all) : [meant];
}

function inWords({ kind, revision, events, fragment, compactRevision }: ObservedResponse): string {
  switch (kind) {
    case "created":
      return `created, at revision ${revision}`;
    case "progress":
      return `all up to revision ${revision} was delivered (bookmark)`;
    case "canceled":
      return compactRevision > 0 ? `ended, compacted at revision ${compactRevision}` : "ended";
    case "events":
      return `${listed(events.map((event) => `${describe(event)} (revision ${event.revision})`))}${fragment ? ", more to follow" : ""}`;
  }
}

const REPLAYED =
  "It should have gone on after the last revision that it had been sent; instead it began with that revision again";
const MISSING: ReadonlySet<string> = new Set(["missed event", "event behind a bookmark"]);

/**
 * That its member installed a snapshot since a watch had last been told anything, if then something was missing, or since
 * it had been told what it was told again.
 */
export function snapshotBefore(
  { history, trace }: Pick<FinishedRun, "history" | "trace">,
  anomaly: Anomaly,
  witness: readonly Operation[],
): readonly string[] {
  const watch = witness.find((operation) => heardAt(operation, anomaly.time) !== undefined);
  const isAgain = anomaly.name === "duplicate event";
  if ((!MISSING.has(anomaly.name) && !isAgain) || watch === undefined) return [];
  const [stream] = streamsOf(history, anomaly, watch);
  const now = stream?.around.at(-1);
  const before = isAgain ? firstTold(stream?.heard ?? [], now) : stream?.around.at(-2);
  // To install one takes time, in which the watch may be told more, and the next may come.
  const next = (step: string, { time, node, detail }: ClusterEvent) =>
    trace.find(
      (event) =>
        event.kind === step &&
        event.node === node &&
        event.time >= time &&
        event.detail.index === detail.index,
    );
  const snapshot = trace.findLast((event) => {
    if (event.kind !== "snapshot-restored" || event.node !== watch.node) return false;
    const { time } = next("restored", event) ?? event;
    return time > Number(before?.time) && time <= Number(now?.time);
  });
  if (snapshot === undefined) return [];
  const opened = stream?.heard.find(({ response }) => response.kind === "created")?.time;
  const since = `The watch had been open since ${at(opened ?? watch.invokeTime)}. Since it had last been told anything, `;
  const state = next("installed", snapshot);
  const brought =
    state === undefined ? "" : `, which brought it to revision ${String(state.detail.revision)}`;
  if (isAgain)
    return [
      `It had been told so at ${at(before?.time ?? 0)} already. In between, at ${at((next("restored", snapshot) ?? snapshot).time)}, ${snapshot.node} had installed a snapshot: after that, a watch catches up from the store's history. ${REPLAYED}.`,
    ];
  return [
    `${since}${snapshot.node} had installed a snapshot, received at ${at(snapshot.time)}${brought}: changes that reach a node inside a snapshot are not carried out one by one there, so its watches have to catch up with them from the store's history. This one went on without doing so.`,
  ];
}

/** What a watch that fell behind is owed, by what it got instead. */
const AFTER_A_PAUSE: { readonly [anomaly: string]: string } = {
  "duplicate event": `. ${REPLAYED}`,
  "event behind a bookmark":
    ". Until it has, a request for progress must not be answered with the store's revision: that overtakes the events still owed",
};

/**
 * How a change came to a watch that was told wrongly of it: from the store's history, if it lay in the past or the watch had
 * fallen behind; and that its node sent it twice, if it did.
 */
export function tellCatchUp(
  { history, trace, messages, plan }: Pick<FinishedRun, "history" | "trace" | "messages" | "plan">,
  anomaly: Anomaly,
  witness: readonly Operation[],
): readonly Deed[] {
  const watch = witness.find((operation) => heardAt(operation, anomaly.time) !== undefined);
  const [, revision] = /of revision (\d+)/.exec(anomaly.explanation) ?? [];
  if (watch === undefined) return [];
  const { node = "", process } = watch;
  const [stream] = streamsOf(history, anomaly, watch);
  const created = stream?.heard.find(({ response }) => response.kind === "created");
  const now = stream?.around.at(-1)?.time ?? Number.POSITIVE_INFINITY;
  const found: Deed[] = [];
  if (created !== undefined && stream !== undefined && stream.start > 0) {
    const known = created.response.revision;
    const { watchMaxEvents } = plan.raftkv;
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
  // A node stops right after it has sent something to the client in question.
  const isOwn = (time: Nanos): boolean =>
    messages.some(({ from, process: to, sent }) => from === node && to === process && sent === time);
  // It may have stopped once more right after the response that was wrong.
  const wrong =
    messages.findLast(({ process: to, arrived }) => to === process && arrived === now)?.sent ?? now;
  const paused = trace.findLast(
    ({ kind, node: by, time }) =>
      kind === "watch-paused" && by === node && time >= watch.invokeTime && time < wrong && isOwn(time),
  );
  // What was only overtaken comes later, or would have: the watch had not caught up when it ended.
  const isSkipped = messages.some(
    ({ from, process: to, what, sent }) =>
      from === node &&
      to === process &&
      what.startsWith("watch: events") &&
      sent > (paused?.time ?? now) &&
      sent < now,
  );
  if (paused !== undefined)
    found.push({
      time: paused.time,
      sentence: `At ${at(paused.time)} ${node} took this client for slow and held back all events that it had not sent yet, since too many responses were still on their way there (to any of its watches, bookmarks too); later the watch had to catch up from the store's history${anomaly.explanation.includes("never got") && isSkipped ? "" : (AFTER_A_PAUSE[anomaly.name] ?? "")}.`,
    });
  const bookmark = messages.find(
    ({ process: to, what, sent }) =>
      to === process &&
      sent >= (paused?.time ?? now) &&
      sent <= wrong &&
      Number(/^watch: progress, revision (\d+)/.exec(what)?.[1]) >= Number(revision),
  );
  const isAsked = messages.some(
    ({ what, arrived, process: by }) =>
      by === process && what === "watch-progress" && arrived === bookmark?.sent,
  );
  if (
    anomaly.name === "event behind a bookmark" &&
    bookmark !== undefined &&
    !(isSkipped && anomaly.explanation.includes("never got"))
  )
    found.push({
      time: bookmark.sent,
      sentence: `At ${at(bookmark.sent)} ${node} sent the bookmark all the same${isAsked ? ", on a request for progress that had just come from the client" : ""}, while it still held back revision ${revision}.`,
    });
  const sent = messages.filter(
    ({ from, what, process: to }) =>
      from === node && to === process && what === `watch: events of revision ${revision}`,
  );
  const times = [...new Set(sent.map((message) => message.sent))];
  if (anomaly.name === "duplicate event" && times.length > 1)
    found.push({
      time: times[1] ?? 0,
      sentence: `${node} had sent this change to the watch ${times.length} times, at ${listed(times.map(at))}: the network made no copy.`,
    });
  if (anomaly.name === "revision split over responses" && sent.length > 1 && times.length === 1)
    found.push({
      time: times[0] ?? 0,
      sentence: `${node} itself had sent revision ${revision} in several responses, all at ${at(times[0] ?? 0)}: neither the network nor the client had split it.`,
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

/** The first response with an event that `now` has again. */
function firstTold(heard: readonly Heard[], now: Heard | undefined): Heard | undefined {
  const told = (now?.response.events ?? []).map(({ revision, key }) => `${revision} ${key}`);
  return heard.find(
    (one) =>
      one !== now && one.response.events.some(({ revision, key }) => told.includes(`${revision} ${key}`)),
  );
}

/** When an operation heard what showed at `time`, if it did. */
export function heardAt(operation: Operation, time: Nanos | undefined): Nanos | undefined {
  const watch = operation as unknown as WatchRecord;
  if (!isWatch(watch)) return undefined;
  const responses = watch.output.watches.flatMap((each) => each.responses);
  return responses.some((response) => watch.invokeTime + response.at === time) ? time : undefined;
}
