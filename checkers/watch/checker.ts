/**
 * Watches: every change, once, in order, whole, from where it was asked to where it ended.
 *
 * The guarantees are etcd's (its documentation, "KV API guarantees: watch"; tests/robustness, validate/watch.go):
 * filter, ordered, unique, atomic, reliable, resumable, bookmarkable, prevKV and isCreate. Each watch is compared
 * with the log of all changes that left a trace, over the range of revisions that it vouches for: from its start
 * to its last event or bookmark. Near-linear in what was delivered and in the log that each watch spans; memory
 * for the log and for what is wrong. A watch must also keep delivering, as silence.ts defines.
 */

import type { Anomaly, Checker, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import { excusingOnlyIfNeeded } from "../shared-store.ts";
import { checkAfterEvents, type Served, withUnrecordedHeaders } from "./arrivals.ts";
import { Compactions } from "./compactions.ts";
import { CheckedWatch, type Reference } from "./comparison.ts";
import { deliveriesOf, NO_EVENT, withDeliveries } from "./deliveries.ts";
import { checkImplied, type ImpliedChange } from "./implied.ts";
import { type LagFigures, Lags } from "./lags.ts";
import { EventLog, effects } from "./log.ts";
import { STOPPED, type WatchOperation, type WatchSignature } from "./signature.ts";
import { GUARANTEE, LONGEST_SILENCE, Silences, type Standing, type Written } from "./silence.ts";
import { readAbreast, WatchStream } from "./stream.ts";
import { Successors } from "./successors.ts";

export interface WatchRules {
  /** True for a store that others may compact. Their writes need no allowance, since they are outside the watched keys. */
  readonly isShared?: boolean;
  /** True if the history has every fault of such a store, as it does if Faultline has started the store. */
  readonly hasAllFaults?: boolean;
  /** True for a store whose watches deliver only the latest value, as blocking queries do. */
  readonly isLatestOnly?: boolean;
  readonly longestSilence?: Nanos;
  /** If it is set, reads and writes are also compared with the events before them. It says whose client has recorded the watches. */
  readonly client?: "own" | "foreign";
  /** The changes that other responses prove. */
  readonly implied?: readonly ImpliedChange[];
  /** Checks what the log of changes does not have, such as further fields of events. */
  checkFurther?(findings: Findings, watches: readonly CheckedWatch[], log: EventLog): void;
}

const COMPACTIONS = {
  what: "who requested a compaction",
  why: "others may compact the store",
  isRoutine: true,
};
const SKIPPED = { what: "values that a watch skips", why: "the store delivers only the latest value" };

export function watchCheckerFor(rules: WatchRules): Checker<WatchSignature> {
  const notCompared = [...(rules.isShared ? [COMPACTIONS] : []), ...(rules.isLatestOnly ? [SKIPPED] : [])];
  return {
    name: "watch",
    check(history) {
      const verdict = check(history, rules);
      const all = [...notCompared, ...(verdict.notCompared ?? [])];
      return { ...verdict, ...(all.length > 0 && { notCompared: all }) };
    },
  };
}

export const watchChecker = watchCheckerFor({});
export const ownWatchChecker = watchCheckerFor({ client: "own" });
export const sharedWatchChecker = watchCheckerFor({ client: "own", isShared: true });
/** For a store that Faultline has started, but that may compact by itself or have other users. */
export const selfCompactingWatchChecker = excusingOnlyIfNeeded(
  ownWatchChecker,
  watchCheckerFor({ client: "own", isShared: true, hasAllFaults: true }),
  {
    what: COMPACTIONS.what,
    why: "the store reported compactions that no client had requested, which the option shared allows",
  },
);

/** By process, the standing of the watches that are still open at the end of the history. */
export function openWatches(
  history: History<WatchSignature>,
  longestSilence = LONGEST_SILENCE,
): ReadonlyMap<Process, Standing> {
  return silencesOf(history, streamsOf(history), longestSilence, new Findings()).open;
}

/**
 * For the history of another tool, whose clients may stop listening without a record. A watch that ends before an
 * acknowledged write may have stalled there, and only a client that has waited for its watches could tell.
 */
export function withShortWatches(verdict: Verdict, history: History<WatchSignature>): Verdict {
  const isAwaited = history.byFunction("watch").some(({ input }) => input.until > 0 || input.keep);
  if (verdict.validity !== "valid" || isAwaited) return verdict;
  const changes = changesIn(history).sort((a, b) => a.revision - b.revision);
  const streams = streamsOf(history);
  const short = streams.flatMap((stream) => {
    const watch = stream.listener(Infinity, false);
    const reached = watch.silences.at(-1)?.reached ?? Infinity;
    const due = stream.last?.ended === "" ? (changes.findLast(watch.wants)?.revision ?? 0) : 0;
    return due > reached ? { watch, reached, due } : [];
  });
  const [worst] = short.sort((a, b) => b.due - b.reached - (a.due - a.reached));
  if (worst === undefined) return verdict;
  const omission = {
    what: `whether ${short.length} of ${streams.length} watches stalled`,
    why: "they end before an acknowledged write, and the history does not say when their clients closed them",
    detail: `the watch of ${who(worst.watch.opening)} (${worst.watch.request()}) stops at revision ${worst.reached} of ${worst.due}`,
  };
  const excused = (verdict.excused ?? []).filter(({ guarantee }) => guarantee !== GUARANTEE);
  return { ...verdict, excused, notCompared: [...(verdict.notCompared ?? []), omission] };
}

function changesIn(history: History<WatchSignature>): Written[] {
  const changes: Written[] = [];
  for (const f of ["put", "delete", "txn"] as const)
    for (const by of history.byFunction(f))
      if (by.type === "ok")
        for (const { key, type } of effects(by))
          changes.push({ revision: by.output.revision, key, type, by });
  return changes;
}

function silencesOf(
  history: History<WatchSignature>,
  streams: readonly WatchStream[],
  bound: Nanos,
  findings: Findings,
): Silences {
  const silences = new Silences(history as unknown as History, changesIn(history), bound, findings);
  const last = new Map<Process, unknown>();
  // An unknown outcome ends a process, and its watches with it.
  for (const each of history.client)
    if (each.f === "watch" || each.type === "info") last.set(each.process, each);
  for (const stream of streams)
    silences.check(stream.listener(bound, last.get(stream.opening.process) === stream.last?.operation));
  return silences;
}

/** The delays of the events whose writes were acknowledged at certain times, in a history that got this `verdict`. */
export function delaysWhen(
  history: History<WatchSignature>,
  { notCompared = [] }: Verdict,
  isCounted: (acknowledged: Nanos) => boolean,
): LagFigures {
  const lags = new Lags();
  const isLatestOnly = notCompared.some(({ what }) => what === SKIPPED.what);
  compared(
    history,
    { isLatestOnly },
    { add: (lag, isDelivered, time) => isCounted(time) && lags.add(lag, isDelivered) },
  );
  return lags.end();
}

function compared(
  history: History<WatchSignature>,
  { isShared = false, hasAllFaults = false, isLatestOnly = false }: WatchRules,
  delays: Reference["delays"],
) {
  const findings = new Findings();
  const streams = streamsOf(history);
  const log = new EventLog(history, streams, findings);
  const compactions = new Compactions(history, isShared, hasAllFaults);
  const reference = { log, compactions, delays, findings, isLatestOnly };
  const watches = streams.map((stream) => new CheckedWatch(stream, reference));
  readAbreast(
    streams.map((stream, i) => {
      const watch = watches[i] as CheckedWatch;
      const { leads } = stream;
      return stream.reader((response, operation, nth) =>
        watch.hear(response, operation, log.account(leads[nth] as number)),
      );
    }),
  );
  const successors = new Successors(history);
  // Only the first few losses are explained, and a watch of the user's load or script is a better witness than a final read.
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.index ?? Infinity;
  for (const isFinal of [false, true])
    for (const [i, { opening }] of streams.entries())
      if (opening.invokeIndex > healed === isFinal) watches[i]?.end(successors);
  for (const stream of unansweredIn(history)) new CheckedWatch(stream, reference).end(successors);
  return { findings, streams, log, watches };
}

function check(history: History<WatchSignature>, rules: WatchRules): Verdict {
  const { longestSilence = LONGEST_SILENCE } = rules;
  const measured = new Lags();
  const { findings, streams, log, watches } = compared(history, rules, measured);
  const counts = { watches: 0, events: 0, bookmarks: 0, compacted: 0 };
  let behind: string | undefined;
  for (const [i, watch] of watches.entries()) {
    counts.watches++;
    counts.events += watch.events;
    counts.bookmarks += watch.bookmarks;
    if (watch.compacted) counts.compacted++;
    if (watch.behind && !isRepeated(streams[i] as WatchStream, streams)) behind ??= watch.behind;
  }
  for (const { responses, operation } of streams.flatMap(({ timed }) => timed))
    for (const { events, at } of responses)
      for (const event of events) log.checkArrival(event, operation.invokeTime + at, operation);
  // An event that is wrong in another way is missing from the log too.
  if (findings.none) checkImplied(rules.implied ?? [], watches, log, findings);
  // A key that outlives its delete may only be the consequence of another anomaly.
  if (findings.none) log.checkSurvivors();
  if (findings.none) rules.checkFurther?.(findings, watches, log);
  let untimed: string | undefined;
  const answered = history.byFunction("watch").filter((each) => each.type === "ok");
  if (findings.none && rules.client !== undefined) {
    const served = [...servedIn(history)];
    untimed = checkAfterEvents(answered, rules.client === "own", served, "linearizability", findings);
  }
  findings.anomalies.sort((a, b) => Number(isOfBookmark(a)) - Number(isOfBookmark(b)));
  const silences = silencesOf(history, streams, longestSilence, findings);
  const evidence = { ...counts, changes: log.entries.length, ...measured.end() };
  const nothing = counts.events === 0 ? NO_EVENT : undefined;
  const found = findings.verdict("watch", counts.watches, "watches", {
    doubt: nothing ?? behind ?? untimed,
    excused: [silences.excused],
    evidence,
  });
  const isForeign = rules.client !== undefined && rules.client !== "own";
  const verdict = withDeliveries(
    isForeign ? withUnrecordedHeaders(found, answered) : found,
    deliveriesOf(watches, log),
  );
  const [undecided] = silences.undecided;
  if (undecided === undefined) return verdict;
  const omission = {
    what: "whether watches stalled before they ended",
    why: "they lack an acknowledged write, and the history does not say when they ended",
    detail: `${silences.undecided.length} of ${streams.length} watches, such as that of ${who(undecided.opening)} (${undecided.request()})`,
    remedy: `In a history of your own, record endedAt, or "ended": "${STOPPED}" if the client closed the watch.`,
  };
  return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
}

/** A history of another model may have calls of the same names whose results have no revision. */
function* servedIn(history: History<WatchSignature>): Generator<Served> {
  for (const f of ["put", "delete", "txn", "read"] as const)
    for (const by of history.byFunction(f))
      if (by.type === "ok" && typeof by.output?.revision === "number")
        yield { by, revision: by.output.revision, isWrite: by.f !== "read" && effects(by).length > 0 };
}

/** A client that has not waited long enough for a revision opens the same watch again, and then that watch decides. */
function isRepeated({ opening, request }: WatchStream, streams: readonly WatchStream[]): boolean {
  return streams.some(
    (other) =>
      other.opening.process === opening.process &&
      other.opening.invokeIndex > opening.invokeIndex &&
      other.opening.input.until >= opening.input.until &&
      JSON.stringify(other.request) === JSON.stringify(request),
  );
}

/** A bookmark in the wrong place often comes with wrong or missing events: those are reported, and shrunk to, first. */
function isOfBookmark({ name }: Anomaly): boolean {
  return name === "bookmark before the start" || name === "bookmark went back";
}

function streamsOf(history: History<WatchSignature>): readonly WatchStream[] {
  const streams: WatchStream[] = [];
  /** What each process left open. */
  const open = new Map<Process, readonly WatchStream[]>();
  for (const operation of history.byFunction("watch")) {
    if (operation.type !== "ok") continue;
    const { input, output, process } = operation;
    let current = input.continues ? open.get(process) : undefined;
    if (current === undefined) {
      current = input.watches.map((request) => new WatchStream(request, operation));
      streams.push(...current);
    }
    open.set(process, current);
    for (const [i, heard] of output.watches.entries()) current[i]?.add(heard, operation);
  }
  return streams.sort(byNode);
}

/** The watches that got no response in their first attempt. They vouch for nothing, but their clients have waited for events. */
function unansweredIn(history: History<WatchSignature>): WatchStream[] {
  return history.byFunction("watch").flatMap((attempt) => {
    const { type, input } = attempt;
    const isFirst = !input.continues && input.resumes === undefined;
    if (type === "ok" || !isFirst) return [];
    const opening = attempt as unknown as WatchOperation;
    return input.watches.map((request) => {
      const stream = new WatchStream(request, opening);
      stream.add({ responses: [], ended: "" }, opening);
      return stream;
    });
  });
}

/** Those that follow one member, which may share what it sent, are read one after another. */
function byNode(
  { opening: { node: a = "" } }: WatchStream,
  { opening: { node: b = "" } }: WatchStream,
): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
