/** A watch among the operations that prove something: what was asked for, and what it was told when it mattered. */
import {
  describe,
  describeRequest,
  type ObservedResponse,
  type WatchOperation,
} from "../../checkers/watch/signature.ts";
import type { Anomaly } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { heardBy, isWatch, type WatchRecord } from "../certificate/revisions.ts";
import { at, counted, listed } from "../html/format.ts";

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

export interface Heard {
  readonly response: ObservedResponse;
  readonly time: Nanos;
}

export interface Stream {
  readonly request: string;
  /** The first revision that it was to be told of; 0 for what comes next. */
  readonly start: number;
  readonly heard: readonly Heard[];
  /** The response in which it showed, after the one before. */
  readonly around: readonly Heard[];
}

/** Those of an operation's watches that are meant, if the anomaly names any. */
export function streamsOf(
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

/** When an operation heard what showed at `time`, if it did. */
export function heardAt(operation: Operation, time: Nanos | undefined): Nanos | undefined {
  const watch = operation as unknown as WatchRecord;
  if (!isWatch(watch)) return undefined;
  const responses = watch.output.watches.flatMap((each) => each.responses);
  return responses.some((response) => watch.invokeTime + response.at === time) ? time : undefined;
}
