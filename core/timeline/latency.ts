/**
 * The percentiles of latency, for reports, nights and comparisons. A request that has failed or timed out counts with the
 * time that it took, or else a slowdown beyond the timeout would vanish. Failures that came no later than the median
 * success are left out, since they would pass for speed. So is the time that a workload itself spends in an operation.
 */
import type { Operation } from "../history/history.ts";
import type { Nanos, Process } from "../history/op.ts";
import { isResponse } from "../result/error-kinds.ts";
import { atRank } from "../statistics/rank.ts";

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

/** How the error begins with which a client leaves the queue for a lock or for leadership. */
export const GAVE_UP = "gave up waiting";

/** The built-in workloads that have operations which the next three functions single out. */
export const WAITING_WORKLOADS = ["watch", "kv", "mirror", "config", "lock", "election", "registry"];

/**
 * The functions that have no latency, since they listen for as long as the workload likes, or read the client's own cache.
 * A user's function may have the same name, so the fields decide too.
 */
export function untimedKindsIn(operations: readonly Operation[]): ReadonlySet<string> {
  const isUntimed = ({ f, input, output }: Operation): boolean =>
    f === "look"
      ? input === null && hasFields(output, "revision", "entries")
      : (f === "watch" || f === "follow") && hasFields(input, "lifetime");
  return new Set(operations.filter(isUntimed).map(({ f }) => f));
}

/** Whether it took its turn among the holders of a lock or of leadership, who decide how long such a wait is. */
export function hasQueued(operation: Operation): boolean {
  if (operation.f !== "acquire" && operation.f !== "campaign") return false;
  return hasFields(operation.output, "ttl", "renewed") || operation.error?.startsWith(GAVE_UP) === true;
}

/** For how long the holder of a lock paused between its read and its write. An operation that ended sooner made no pause. */
export function pauseIn(operation: Operation): Nanos {
  if (operation.f !== "increment" || !hasFields(operation.output, "written")) return 0;
  const { think } = Object(operation.input);
  return think <= operation.completeTime - operation.invokeTime ? think : 0;
}

function hasFields(value: unknown, ...names: readonly string[]): boolean {
  return names.every((name) => name in Object(value));
}

/** The operations that count towards the latency of a whole run. */
export function timedAmong(operations: readonly Operation[]): Operation[] {
  const untimed = untimedKindsIn(operations);
  return operations.filter((each) => !untimed.has(each.f) && !hasQueued(each));
}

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
