/** A watch among the operations that prove something: what it requested, and what it received when it mattered. */
import {
  describe,
  describeRequest,
  type ObservedResponse,
  type WatchOperation,
  type WatchRequest,
} from "../../checkers/watch/signature.ts";
import type { Anomaly } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { heardBy, isWatch, type WatchRecord } from "../certificate/revisions.ts";
import { at, counted, listed } from "../html/format.ts";
import { CALL_LENGTH, RESULT_LENGTH } from "./operations.ts";
import { clipped } from "./values.ts";

export interface WatchWords {
  readonly asked: readonly string[];
  /** Around the moment at which it showed; else how much there was. */
  readonly received: readonly string[];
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
  const received = streams.flatMap(({ around }) => around);
  const events = streams
    .flatMap(({ heard }) => heard)
    .reduce((sum, { response }) => sum + response.events.length, 0);
  return {
    asked: [
      ...streams.map(({ request }) => request),
      ...(more > 0 ? [`and ${counted(more, "other watch", "other watches")}`] : []),
    ],
    received:
      received.length > 0
        ? received.map(({ response, time }) => `${at(time)}: ${inWords(response)}`)
        : [counted(events, "event")],
  };
}

/** For the picture: the watch that the anomaly is about, and the response in which it showed. Undefined for what is no watch. */
export function watchLabel(
  history: Pick<History, "client">,
  anomaly: Anomaly,
  operation: Operation,
  length = CALL_LENGTH,
): { readonly call: string; readonly result: string; readonly time?: Nanos } | undefined {
  if (!isWatch(operation as unknown as WatchRecord)) return undefined;
  const streams = streamsOf(history, anomaly, operation);
  const [only] = streams.length === 1 ? streams : [];
  const from = only === undefined || only.start === 0 ? "" : ` from rev ${only.start}`;
  const call =
    only === undefined
      ? `watch (${streams.length})`
      : clipped(`watch ${only.keys}${only.keys.length + from.length + 6 > length ? "" : from}`, length);
  const last = only?.around.at(-1);
  if (last === undefined) {
    const events = streams.flatMap(({ heard }) => heard.flatMap(({ response }) => response.events));
    const meant = events.find(
      ({ key, revision }) => key === anomaly.facts?.key && revision === anomaly.facts.revision,
    );
    return {
      call,
      result:
        meant === undefined
          ? counted(events.length, "event")
          : clipped(`rev ${meant.revision}: ${describe(meant)}`, RESULT_LENGTH),
    };
  }
  const { kind, revision, events, compactRevision } = last.response;
  const revisions = [...new Set(events.map((event) => event.revision))];
  const results = {
    events: `events rev ${revisions.length > 3 ? [revisions[0], "…", revisions.at(-1)].join(" ") : revisions.join(", ")}`,
    progress: `progress rev ${revision}`,
    created: `created, rev ${revision}`,
    canceled: compactRevision > 0 ? `compacted, rev ${compactRevision}` : "canceled",
  };
  return { call, result: clipped(results[kind], RESULT_LENGTH), time: last.time };
}

export interface Heard {
  readonly response: ObservedResponse;
  readonly time: Nanos;
}

export interface Stream {
  /** The operation that opened it, and which of its watches it is. */
  readonly opening: WatchOperation;
  readonly position: number;
  readonly request: string;
  /** "k", "prefix/*", "[a, c)" */
  readonly keys: string;
  /** The first revision that it was to receive; 0 for what comes next. */
  readonly start: number;
  readonly heard: readonly Heard[];
  /** The response in which it showed, after the one before. */
  readonly around: readonly Heard[];
}

/** Those of an operation's watches that are meant, if the anomaly names any. */
export function streamsOf(
  { client }: Pick<History, "client">,
  { facts, time }: Anomaly,
  operation: Operation,
): readonly Stream[] {
  const watch = operation as unknown as WatchOperation;
  const heard = heardBy(client as unknown as readonly WatchRecord[], watch);
  const all = watch.input.watches.map((request, i): Stream => {
    const responses = responsesTo(i, heard);
    // Several may arrive in one instant: the one with the revision in question, else the first beyond it.
    const then = responses.filter((one) => one.time === time);
    const revision = Number(facts?.revision);
    const meant =
      then.findLast(({ response }) => response.events.some((event) => event.revision === revision)) ??
      then.find(({ response }) => response.events.some((event) => event.revision > revision)) ??
      then.at(-1);
    const last = meant === undefined ? -1 : responses.indexOf(meant);
    return {
      opening: heard[0] ?? watch,
      position: i,
      request: describeRequest(request),
      keys: keysOf(request),
      start: request.start,
      heard: responses,
      around: responses.slice(Math.max(0, last - 1), last + 1),
    };
  });
  const wanted = JSON.stringify(facts?.watch);
  const named = all.filter((_, i) => JSON.stringify(watch.input.watches[i]) === wanted);
  // Of two with the same request, one will do.
  const meant = named.find(({ around }) => around.length > 0);
  return meant === undefined ? (named.length > 0 ? named : all) : [meant];
}

/** What the watch at this position of an operation received, over all that the operation `heard`. */
export function responsesTo(position: number, heard: readonly WatchOperation[]): Heard[] {
  return heard.flatMap(({ output, invokeTime }) =>
    (output.watches[position]?.responses ?? []).map((response) => ({
      response,
      time: invokeTime + response.at,
    })),
  );
}

export function keysOf({ key, end }: WatchRequest): string {
  if (end === "") return key;
  const isPrefix = end === key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1);
  return isPrefix ? `${key}*` : `[${key}, ${end === "\0" ? "∞" : end})`;
}

function inWords({ kind, revision, events, fragment, compactRevision }: ObservedResponse): string {
  switch (kind) {
    case "created":
      return `created, at revision ${revision}`;
    case "progress":
      return `progress notification, revision ${revision}`;
    case "canceled":
      return compactRevision > 0 ? `canceled, compacted at revision ${compactRevision}` : "canceled";
    case "events":
      return `${listed(events.map((event) => `${describe(event)} (revision ${event.revision})`))}${fragment ? ", more to follow" : ""}`;
  }
}

/** When an operation heard what showed at `time`, if it did. */
export function heardAt(operation: Operation, time: Nanos | undefined): Nanos | undefined {
  const watch = operation as unknown as WatchRecord;
  if (!isWatch(watch)) return undefined;
  const responses = watch.output.watches.flatMap((each) => each.responses);
  return responses.some((response) => watch.invokeTime + response.at === time) ? time : undefined;
}
