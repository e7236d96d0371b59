/**
 * The requests of a run as its users feel them. Latency counts from the moment at which a request was due. A request with
 * several attempts is served by the first attempt that succeeds.
 *
 * With the option `failuresAsTimeout`, a request that failed or timed out counts as slower than any that was served.
 * There are three exceptions, and a study says how many requests each has. A misdirected request went to a node which was
 * down or only refuses, as a follower may, while another node served. It has no latency, since a real client would have
 * asked that other node. A conflicted request has lost a race with another client. It is neither a success nor unserved,
 * and has no latency. A rejected request got another error that the system also gives without any fault. That error is a
 * response, and counts with the time that it took.
 */

import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { isResponse } from "../../core/result/error-kinds.ts";
import { type Arrivals, hasTimedOut } from "../../core/runner/arrivals.ts";
import { NO_ANSWER } from "../../core/runner/worker.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { atRank } from "../../core/statistics/rank.ts";
import { handshakesIn } from "../../core/timeline/latency.ts";
import {
  hasLostRace,
  hasResult,
  isAcceptedWait,
  isRequest,
  isWait,
  pauseIn,
  surplusFailures,
} from "../../core/timeline/requests.ts";
import { symptomOf } from "../../core/timeline/symptoms.ts";
import { ownPartOfQueues } from "./own-queues.ts";

export interface Request {
  readonly f: string;
  readonly due: Nanos;
  /** From `due` until it was sent. */
  readonly waited: Nanos;
  /** Set if it waited although a client was free, because the tester itself was late. */
  readonly isLate?: boolean;
  /** From `due` until its response. It is at least the timeout if the request was lost. */
  readonly latency: Nanos;
  /** A "lost" request has failed or timed out. An "unsent" request has timed out before any client was free. An "accepted" one was a wait, or had a dead connection to a node that served. Only shares count those. */
  readonly outcome: "served" | "conflicted" | "rejected" | "lost" | "unsent" | "misdirected" | "accepted";
  readonly error?: string | undefined;
  /** Set if its latency does not count, since it includes a handshake, or is one of the `surplusFailures`. */
  readonly isUntimed?: boolean;
  /** Set if it failed on a connection from before a power loss, so that a new connection might have served it. */
  readonly hadDeadConnection?: boolean;
  /** Set if it was attempted again at another node. */
  readonly isRetried?: boolean;
  /** Set if it waited for a free client mostly because the workload kept the clients busy with waits of its own. */
  readonly isBehindWaits?: boolean;
  /** The part of `latency` that is the workload's own doing: a pause, or the time behind its waits. */
  readonly pause?: Nanos;
  /** The end of the planned duration of its load. */
  readonly deadline: Nanos;
}

export interface Circumstances {
  /** Empty unless the load was open-loop. */
  readonly arrivals: readonly Arrivals[];
  /** With 0, every unsuccessful request is lost, and has the latency that it took. */
  readonly timeout: Nanos;
  readonly isReal: boolean;
  /** Set if the user has pinned each client to its node, so that no request is misdirected. */
  readonly isPinned?: boolean;
  /** Infinity if the run has none. */
  readonly firstFault: Nanos;
  /** The invocations that found an idle client's connection dead. More clients make more of them. */
  readonly deadConnections?: ReadonlyMap<number, { readonly isNodeBack: boolean }>;
}

/** Real timers are late by up to this much, which is no fault of the system. */
const TIMER_SLACK: Nanos = 2 * MILLISECOND;
/** A node that refuses so many requests in a row is taken to refuse all of them. Conflicts form short rows by chance. */
const REFUSALS_IN_A_ROW = { ordinary: 20, other: 3 };
const FIRST_REQUESTS = 7;

/** The requests in the order in which they were due. Without arrivals, each request was due when it was sent. */
export function requestsOf(
  operations: readonly Operation[],
  circumstances: Circumstances,
): readonly Request[] {
  const all = outcomesOf(operations, circumstances);
  const surplus = surplusFailures(
    all.filter(({ outcome }) => outcome !== "misdirected"),
    ({ outcome }) => outcome === "accepted",
    ({ outcome }) => outcome !== "served" && outcome !== "conflicted",
  );
  return all.map((each) => (surplus.has(each) ? { ...each, isUntimed: true } : each));
}

function outcomesOf(
  operations: readonly Operation[],
  { arrivals, timeout, isReal, isPinned, firstFault, deadConnections }: Circumstances,
): readonly Request[] {
  const isOrdinary = ordinaryErrors(operations, timeout, firstFault);
  const refused = refusedAmong(operations, timeout, isOrdinary);
  const misdirected = misdirectedAmong(operations, refused);
  const ownPartOf = ownPartOfQueues(operations);
  const outcomeOf = (operation: Operation): Request["outcome"] => {
    if (isWait(operation)) return "accepted";
    if (!hasResult(operation)) {
      if (misdirected.has(operation) && !isPinned) return "misdirected";
      if (!isOrdinary(operation) || refused.has(operation)) return "lost";
    }
    if (hasLostRace(operation)) return "conflicted";
    return hasResult(operation) ? "served" : "rejected";
  };
  const requestOf = (
    operation: Operation,
    planned: Nanos,
    deadline: Nanos,
    retries: readonly Operation[] = [],
  ): Request | undefined => {
    const { f, invokeTime, invokeIndex } = operation;
    const attempts = [operation, ...retries].sort((a, b) => a.completeTime - b.completeTime);
    const response =
      attempts.find(hasResult) ??
      attempts.find(
        (each) => isWait(each) || (isRequest(each) && ["rejected", "conflicted"].includes(outcomeOf(each))),
      );
    const last = response ?? (attempts.at(-1) as Operation);
    if (!isRequest(last) && !isAcceptedWait(last) && (response || !attempts.some(isRequest)))
      return undefined;
    const { completeTime, error } = last;
    const due = isReal && invokeTime - planned < TIMER_SLACK ? invokeTime : planned;
    const elapsed = Number.isFinite(completeTime) ? completeTime - due : 0;
    const dead = retries.length === 0 ? deadConnections?.get(invokeIndex) : undefined;
    const seen = response || retries.length === 0 ? outcomeOf(response ?? operation) : "lost";
    const outcome = dead?.isNodeBack ? "accepted" : seen;
    const latency = outcome === "lost" ? Math.max(timeout, elapsed - (invokeTime - due)) : elapsed;
    const behindWaits = ownPartOf({ from: due, until: invokeTime });
    // The latency of a lost request has no time in the queue.
    const pause = pauseIn(last) + (outcome === "lost" ? 0 : behindWaits);
    return {
      ...{ f, due, waited: invokeTime - due, latency, outcome, error, deadline },
      ...(2 * behindWaits > invokeTime - due && { isBehindWaits: true }),
      ...(pause > 0 && { pause }),
      ...(dead && { hadDeadConnection: true }),
      ...(retries.length > 0 && { isRetried: true }),
    };
  };
  if (arrivals.length === 0) {
    const handshakes = handshakesIn(operations, firstFault);
    return operations.flatMap((each) => {
      const request = requestOf(each, each.invokeTime, Infinity);
      if (request === undefined) return [];
      return handshakes.has(each) ? { ...request, isUntimed: true } : request;
    });
  }
  return arrivals.flatMap(({ sent, queued, unsent, retries, until: deadline }) => {
    const later = groupBy(operations, ({ invokeIndex }) => retries?.get(invokeIndex));
    const firsts = operations.filter(({ invokeIndex }) => sent.has(invokeIndex));
    const made = firsts.map((operation) => {
      const due = sent.get(operation.invokeIndex) as Nanos;
      const request = requestOf(operation, due, deadline, later.get(operation.invokeIndex));
      const isLate = isReal && request && request.waited > 0 && !queued?.has(operation.invokeIndex);
      return isLate ? { ...request, isLate } : request;
    });
    // Without a timeout, the longest wait of a request that was sent stands for the wait of those that were not.
    const patience =
      timeout ||
      made.reduce((most, each) => Math.max(most, each && each.outcome !== "accepted" ? each.waited : 0), 1);
    // The workload never drew these, so they get the same mix of kinds as the others, of which some are no requests.
    const dropped = unsent.map((due, i): Request | undefined => {
      const f = made.length === 0 ? "" : made[i % made.length]?.f;
      const isBehindWaits = ownPartOf({ from: due, until: due + patience }) === patience;
      if (f === undefined || isBehindWaits) return undefined;
      return { f, due, waited: timeout, latency: timeout, outcome: "unsent", deadline };
    });
    return [...made, ...dropped].filter((each) => each !== undefined).sort((a, b) => a.due - b.due);
  });
}

type Test = (operation: Operation) => boolean;

function nodeOf({ askedNode }: Operation): string {
  return askedNode ?? "";
}

/** Tests whether an operation has definitely failed with a conflict or the like, or as its kind did before the first fault. */
function ordinaryErrors(operations: readonly Operation[], timeout: Nanos, firstFault: Nanos): Test {
  const nameOf = ({ f, error = "" }: Operation): string => `${f} ${error.replace(/\d+/g, "#")}`;
  const isRejection: Test = (operation) =>
    operation.type === "fail" &&
    !hasTimedOut(operation.completeTime - operation.invokeTime, timeout) &&
    isResponse(operation);
  const early = operations.filter(
    (operation) => operation.completeTime < firstFault && isRejection(operation),
  );
  const names = new Set(early.map(nameOf));
  return (operation) =>
    isRejection(operation) &&
    (names.has(nameOf(operation)) || symptomOf("fail", operation.error ?? "") === "refused");
}

/** The operations that failed because their node was down, or refused everything, or everything of their kind. */
function refusedAmong(
  operations: readonly Operation[],
  timeout: Nanos,
  isOrdinary: Test,
): ReadonlySet<Operation> {
  const groups = [groupBy(operations, nodeOf), groupBy(operations, (each) => `${nodeOf(each)} ${each.f}`)];
  const refusedIn = (own: readonly Operation[]): Operation[] => {
    const rows: Operation[][] = [[]];
    for (const operation of own) {
      const { invokeTime, completeTime, error } = operation;
      // The end of a real load gives up a request before its timeout.
      if (!hasResult(operation) && error !== NO_ANSWER && !hasTimedOut(completeTime - invokeTime, timeout))
        rows.at(-1)?.push(operation);
      else if (rows.at(-1)?.length) rows.push([]);
    }
    return rows.flatMap((row) => {
      const isChance = row.length < own.length && row.every(isOrdinary);
      const isLong = row.length >= REFUSALS_IN_A_ROW[isChance ? "ordinary" : "other"];
      return isLong ? row : row.filter((operation) => !isResponse(operation));
    });
  };
  return new Set(groups.flatMap((group) => [...group.values()].flatMap(refusedIn)));
}

/** The refused operations whose kind another node served meanwhile. */
function misdirectedAmong(
  operations: readonly Operation[],
  refused: ReadonlySet<Operation>,
): ReadonlySet<Operation> {
  const misdirected = new Set<Operation>();
  for (const ofKind of groupBy(operations, ({ f }) => f).values()) {
    // For each node, its next request of this kind, or its last one if none follows.
    const next = new Map(ofKind.map((operation) => [nodeOf(operation), operation]));
    for (const operation of ofKind.toReversed()) {
      next.set(nodeOf(operation), operation);
      if (refused.has(operation) && [...next.values()].some(hasResult)) misdirected.add(operation);
    }
  }
  return misdirected;
}

/** The requests whose time says how fast the system is, without the workload's own part of that time. */
export function timedRequests(requests: readonly Request[]): Request[] {
  return requests
    .filter(({ isUntimed }) => !isUntimed)
    .map((each) => (each.pause ? { ...each, latency: each.latency - each.pause, pause: 0 } : each));
}

/** The requests that have a latency, fastest first. */
export function byLatency(requests: readonly Request[]): readonly Request[] {
  return timedRequests(requests)
    .filter(({ outcome }) => outcome !== "misdirected" && outcome !== "conflicted")
    .sort((a, b) => a.latency - b.latency);
}

/** The share of the requests that had one of these outcomes. */
export function shareOf(requests: readonly Request[], ...outcomes: readonly Request["outcome"][]): number {
  return requests.filter(({ outcome }) => outcomes.includes(outcome)).length / Math.max(1, requests.length);
}

/** The latency of the system before a queue has built up or a fault has begun: the median of its first few requests. */
export function initialLatency(requests: readonly Request[], firstFault: Nanos = Infinity): Nanos {
  const first = requests.slice(0, FIRST_REQUESTS);
  const served = first.filter(
    ({ outcome, due, latency }) => outcome === "served" && due + latency < firstFault,
  );
  return atRank(byLatency(served), 0.5)?.latency ?? 0;
}

/**
 * The last `parts` of the load, out of `of`, show a trend. From each to the next, the latency has to grow by this `share`
 * of the time between them, as it does if the load is that much above the capacity.
 */
const GROWTH = { parts: 4, of: 6, share: 0.005, fewestRequests: 5, factor: 2 };

/** Whether the queue of some kind of request kept growing until the load ended. The requests are due at a steady rate. */
export function fallsBehind(requests: readonly Request[]): boolean {
  return [...groupBy(requests, ({ f }) => f).values()].some((own) => {
    const size = Math.floor(own.length / GROWTH.of);
    if (size < GROWTH.fewestRequests) return false;
    const parts = Array.from({ length: GROWTH.parts }, (_, i) => {
      const part = own.slice(own.length - (i + 1) * size, own.length - i * size);
      // A stall, or a request that takes long by its nature, leaves the fastest requests as they were.
      return { due: (part[0] as Request).due, latency: byLatency(part)[0]?.latency ?? Number.NaN };
    });
    const grows = parts.every(({ due, latency }, i) => {
      const earlier = parts[i + 1];
      if (earlier === undefined) return true;
      return latency - earlier.latency > GROWTH.share * (due - earlier.due);
    });
    return grows && (parts[0]?.latency ?? 0) > GROWTH.factor * initialLatency(own);
  });
}
