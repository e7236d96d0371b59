/**
 * The requests of a run as its users feel them. A request is a call that the workload makes under load, unless the workload
 * declares that function among its `waits`. Every latency, throughput and share of unserved requests counts these.
 */
import { groupBy } from "../history/group.ts";
import type { History, Operation } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { workloadOperations } from "../history/probe-records.ts";
import { endOfLoad, type FinishedRun } from "../result/finished-run.ts";
import type { RequestRecord } from "../result/requests.ts";
import type { Arrivals } from "../runner/arrivals.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { nanosOf } from "./gaps.ts";
import { hasLostRace, hasResult, isUnasked } from "./requests.ts";
import { symptomOf } from "./symptoms.ts";

/** Real timers are late by up to this much, which is no fault of the system. */
const TIMER_SLACK: Nanos = 2 * MILLISECOND;

/** In the order in which they were due. Unless the load was steady, each request was due when it was sent. */
export function requestsIn(
  run: Pick<FinishedRun, "history" | "trace" | "result" | "requests">,
): readonly RequestRecord[] {
  const { history, result, requests } = run;
  if (result?.onlyObserves) return [];
  const [from, until] = [result?.phases.load ?? 0, endOfLoad(run) ?? result?.phases.end ?? Infinity];
  // A load that was cut short has no later requests.
  if (requests !== undefined) return requests.filter(({ due }) => nanosOf(due) < until);
  return workloadOperations(history)
    .filter(({ invokeTime }) => from <= invokeTime && invokeTime < until)
    .filter(({ f }) => !result?.waits?.includes(f))
    .flatMap((operation) => requestOf([operation], operation.invokeTime, history.end) ?? []);
}

/**
 * The requests of a steady load. A workload with `waits` keeps its clients busy on purpose, so the time until a client is
 * free says nothing about the system. Its requests count from when they were sent.
 */
export function steadyRequests(
  history: History,
  arrivals: readonly Arrivals[],
  waits: readonly string[],
  isReal: boolean,
): RequestRecord[] {
  return arrivals.flatMap(({ sent, queued, unsent, retries }) => {
    const later = groupBy(history.client, ({ invokeIndex }) => retries?.get(invokeIndex));
    const made = history.client.flatMap((first): RequestRecord[] => {
      const { f, invokeIndex, invokeTime } = first;
      const planned = sent.get(invokeIndex);
      if (planned === undefined || waits.includes(f)) return [];
      const isOnTime = waits.length > 0 || (isReal && invokeTime - planned < TIMER_SLACK);
      const attempts = [first, ...(later.get(invokeIndex) ?? [])] as const;
      const request = requestOf(attempts, isOnTime ? invokeTime : planned, history.end);
      if (request === undefined) return [];
      return [!isOnTime && queued?.has(invokeIndex) ? { ...request, isQueued: true } : request];
    });
    // The workload never drew these, so they get the same mix of functions as the others.
    const dropped = (waits.length > 0 ? [] : unsent).map(
      (due, i): RequestRecord => ({
        f: made[i % made.length]?.f ?? "",
        due: due / SECOND,
        outcome: "unsent",
      }),
    );
    return [...made, ...dropped].sort((a, b) => a.due - b.due);
  });
}

/** The first attempt that gets a result or a refusal decides. Undefined if the client had nothing to ask. */
function requestOf(
  attempts: readonly [Operation, ...Operation[]],
  due: Nanos,
  endOfRun: Nanos,
): RequestRecord | undefined {
  const [{ f, invokeTime }] = attempts;
  const asked = attempts
    .filter(({ error = "" }) => !isUnasked(error))
    .sort((a, b) => a.completeTime - b.completeTime || 0);
  const last = asked.find(hasResult) ?? asked.find((each) => outcomeOf(each) !== "lost") ?? asked.at(-1);
  if (last === undefined) return undefined;
  return {
    f,
    due: due / SECOND,
    sent: invokeTime / SECOND,
    end: Math.min(last.completeTime, endOfRun) / SECOND,
    outcome: outcomeOf(last),
    index: last.invokeIndex,
    ...(attempts.length > 1 && { isRetried: true }),
  };
}

function outcomeOf(operation: Operation): RequestRecord["outcome"] {
  const { type, error = "" } = operation;
  if (hasLostRace(operation)) return "conflicted";
  if (type === "ok" || hasResult(operation)) return "served";
  return symptomOf(type, error) === "refused" ? "rejected" : "lost";
}

/** From when it was due until its response, in milliseconds; infinite if it was not served. */
export function latencyOf({ outcome, due, end = due }: RequestRecord): number {
  return outcome === "served" ? Math.round((end - due) * SECOND) / MILLISECOND : Infinity;
}

/** The requests that have a latency. A response that refuses a request says nothing about the time that serving it takes. */
function timedAmong(requests: readonly RequestRecord[]): RequestRecord[] {
  return requests.filter(({ outcome }) => outcome !== "conflicted" && outcome !== "rejected");
}

/** In milliseconds, the fastest first. */
export function latenciesOf(requests: readonly RequestRecord[]): Float64Array {
  return Float64Array.from(timedAmong(requests), latencyOf).sort();
}
