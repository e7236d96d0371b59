/**
 * The percentiles of latency, for reports, nights and comparisons. A request that has failed or timed out counts with the
 * time that it took, or else a slowdown beyond the timeout would vanish. Failures that came no later than the median
 * success are left out, since they would pass for speed. `requests.ts` says which operations are requests.
 */
import type { Operation } from "../history/history.ts";
import type { Nanos, Process } from "../history/op.ts";
import { isResponse } from "../result/error-kinds.ts";
import { atRank } from "../statistics/rank.ts";
import { pauseIn } from "./requests.ts";

export interface Timed {
  readonly latency: Nanos;
  readonly isServed: boolean;
  readonly error?: string | undefined;
}

export interface Percentile {
  readonly latency: Nanos;
  /** True if the percentile falls on a request whose client stopped waiting, so that the system may be far slower. */
  readonly isLowerBound: boolean;
}

/** How libraries and servers say that a time limit of their own has ended a request. */
const TIME_LIMIT = /time(?:d |-)?out|deadline/i;

/** Operations count from when they were sent. One that never completed has no latency. */
export function timesOf(operations: readonly Operation[]): (Timed & { readonly sent: Nanos })[] {
  return operations
    .filter(({ completeTime }) => Number.isFinite(completeTime))
    .map((operation) => {
      const { invokeTime: sent, completeTime, type, error } = operation;
      return { sent, latency: completeTime - sent - pauseIn(operation), isServed: type === "ok", error };
    });
}

/** A run in which more of the operations open a connection, such as a short script, cannot do without them. */
const MOST_HANDSHAKES = 0.2;

/**
 * The operations whose latency includes a handshake that an application would have made long before: the first of each
 * client, if it was served before the first fault. Only the clients of a steady load connect ahead.
 */
export function handshakesIn(operations: readonly Operation[], firstFault: Nanos): ReadonlySet<Operation> {
  const firsts = new Map<Process, Operation>();
  for (const each of operations) if (!firsts.has(each.process)) firsts.set(each.process, each);
  const served = [...firsts.values()].filter(
    ({ type, completeTime }) => type === "ok" && completeTime < firstFault,
  );
  return new Set(served.length <= MOST_HANDSHAKES * operations.length ? served : []);
}

/** The requests that count, fastest first. */
export function ranked<Request extends Timed>(requests: readonly Request[]): readonly Request[] {
  const sorted = requests.toSorted((a, b) => a.latency - b.latency);
  const usual =
    atRank(
      sorted.filter(({ isServed }) => isServed),
      0.5,
    )?.latency ?? 0;
  return sorted.filter(({ isServed, latency }) => isServed || latency > usual);
}

/** `sorted` comes from {@link ranked}. The result is undefined if no request counts. */
export function percentileOf(sorted: readonly Timed[], share: number): Percentile | undefined {
  const request = atRank(sorted, share);
  if (request === undefined) return undefined;
  const { latency, isServed, error = "" } = request;
  const isLowerBound = !isServed && (!isResponse({ type: "info", error }) || TIME_LIMIT.test(error));
  return { latency, isLowerBound };
}
