/**
 * An event proves that the store had reached its revision when the event arrived, even if the write that made it was never
 * acknowledged. So no linearizable request that begins later may be served from before that revision. The same holds
 * for the revision in the header of a response.
 */
import type { Verdict } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { type ObservedResponse, STOPPED, type WatchOperation } from "./signature.ts";

/** A timer of a real machine may fire this much before its time. */
const EARLY: Nanos = 3 * MILLISECOND;

type Request = Pick<Operation, "f" | "process" | "node" | "invokeIndex" | "completeIndex" | "invokeTime">;

/** The revision in the response to a linearizable request. */
export interface Served {
  readonly by: Request;
  readonly revision: number;
  /** Whether the request made that revision. */
  readonly isWrite: boolean;
}

interface Arrival {
  readonly revision: number;
  /** The response had arrived by then. */
  readonly time: Nanos;
  readonly by: WatchOperation;
}

/** Gives the latest time at which a watch may have begun to count the times of its responses. */
type Beginning = (watch: WatchOperation) => Nanos;

const HEADER = ["wrong header revision", "watch: header revision"] as const;

/**
 * `areOwn` says that Faultline's client has recorded the watches. Returns a doubt if the result depends on how another
 * client has counted its times.
 */
export function checkAfterEvents(
  watches: readonly WatchOperation[],
  areOwn: boolean,
  responses: readonly Served[],
  guarantee: string,
  findings: Findings,
): string | undefined {
  const check = (beginning: Beginning, found: Findings): void => {
    checkEvents(newestOf(watches, areOwn, beginning, lastEventOf), responses, guarantee, found);
    if (found.none) checkHeadersBehind(watches, areOwn, found);
    if (found.none) checkHeadersAhead(newestOf(watches, areOwn, beginning, headerOf), responses, found);
  };
  check(latestBeginning, findings);
  if (areOwn || !findings.none) return undefined;
  const possible = new Findings();
  check(({ invokeTime }) => invokeTime, possible);
  const [anomaly] = possible.anomalies;
  return (
    anomaly &&
    `the history is invalid (${anomaly.name}) if each "at" counts exactly from the invocation of its watch; if it does, record "isTimed": true beside "ended"`
  );
}

function checkEvents(
  newest: readonly Arrival[],
  responses: readonly Served[],
  guarantee: string,
  findings: Findings,
): void {
  for (const { by, revision, isWrite } of responses) {
    const known = lastBefore(newest, by);
    if (known === undefined || revision - Number(isWrite) >= known.revision) continue;
    findings.add(
      isWrite ? "revision did not grow" : "stale read",
      guarantee,
      [known.by.completeIndex, by.invokeIndex, by.completeIndex],
      () =>
        `The ${by.f} of ${who(by)} returned revision ${revision}, although a watch of ${who(known.by)} had delivered an event of revision ${known.revision} before the ${by.f} was invoked.`,
      { revision, earlierRevision: known.revision },
    );
  }
}

/** The header has the store's revision, which may be ahead of the events. Another client may have recorded no header. */
function checkHeadersBehind(watches: readonly WatchOperation[], areOwn: boolean, findings: Findings): void {
  for (const by of watches)
    for (const { responses } of by.output.watches)
      for (const response of responses) {
        const [{ revision }, event] = [response, lastEventOf(response)];
        if (revision >= event || (revision <= 0 && !areOwn)) continue;
        findings.add(
          ...HEADER,
          [by.completeIndex],
          () =>
            `A watch of ${who(by)} got the event of revision ${event} in a response whose header has revision ${revision}.`,
          { revision },
        );
      }
}

/** Names the headers that another client has not recorded, in the verdict of `checkAfterEvents` on its watches. */
export function withUnrecordedHeaders(verdict: Verdict, watches: readonly WatchOperation[]): Verdict {
  const responses = watches.flatMap(({ output }) => output.watches.flatMap((watch) => watch.responses));
  if (
    verdict.validity === "invalid" ||
    !responses.some((each) => each.revision <= 0 && lastEventOf(each) > 0)
  )
    return verdict;
  const omission = {
    what: "the header revision of some responses of watches",
    why: "the history has 0 for it, which counts as not recorded",
  };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** A later read may be the one that is wrong, so it counts only against a header that is ahead of every response. */
function checkHeadersAhead(
  newest: readonly Arrival[],
  responses: readonly Served[],
  findings: Findings,
): void {
  const greatest = responses.reduce((most, { revision }) => Math.max(most, revision), 0);
  for (const { by, revision, isWrite } of responses) {
    const known = lastBefore(newest, by);
    if (known === undefined || (isWrite ? revision - 1 : greatest) >= known.revision) continue;
    findings.add(
      ...HEADER,
      [known.by.completeIndex, by.invokeIndex, by.completeIndex],
      () =>
        `A watch of ${who(known.by)} got a response whose header has revision ${known.revision}, but a later ${by.f} of ${who(by)} returned revision ${revision}. The store had not reached the header's revision, or has gone back.`,
      { revision: known.revision },
    );
  }
}

function lastEventOf({ events }: ObservedResponse): number {
  return events.at(-1)?.revision ?? 0;
}

/** Progress notifications have rules of their own, and a cancellation need not name a revision. */
function headerOf({ kind, revision }: ObservedResponse): number {
  return kind === "events" || kind === "created" ? revision : 0;
}

function lastBefore(newest: readonly Arrival[], { invokeTime }: Request): Arrival | undefined {
  return newest[lowerBound(newest, ({ time }) => time < invokeTime) - 1];
}

/** The responses that were the first to show a revision, in the order of their arrival. */
function newestOf(
  watches: readonly WatchOperation[],
  areOwn: boolean,
  beginning: Beginning,
  revisionOf: (response: ObservedResponse) => number,
): Arrival[] {
  const arrivals = watches.flatMap((by) => {
    const began = beginning(by);
    return by.output.watches.flatMap(({ responses, isTimed }) =>
      responses.map((response): Arrival => {
        const { at } = response;
        // A client that has not timed its responses still has to fill in the field.
        const time = isTimed ? by.invokeTime + at : at === 0 && !areOwn ? Infinity : began + at;
        return { revision: revisionOf(response), time: Math.min(by.completeTime, time), by };
      }),
    );
  });
  const newest: Arrival[] = [];
  for (const arrival of arrivals.sort((a, b) => a.time - b.time))
    if (arrival.revision > (newest.at(-1)?.revision ?? 0)) newest.push(arrival);
  return newest;
}

/** A client may count its times from a moment after the invocation, so they are certain only if counted back from the end. */
function latestBeginning({ input, output, invokeTime, completeTime }: WatchOperation): Nanos {
  const whole = input.lifetime - EARLY;
  const hasRunOut =
    input.until === 0 &&
    output.watches.some(({ ended }) => ended === "" || ended === STOPPED) &&
    completeTime - invokeTime >= whole;
  const lastTimes = output.watches.map(({ responses }) => responses.at(-1)?.at ?? 0);
  const listened = Math.max(0, hasRunOut ? whole : 0, ...lastTimes);
  // Times that do not fit into the operation prove nothing.
  return listened > completeTime - invokeTime ? Number.POSITIVE_INFINITY : completeTime - listened;
}
