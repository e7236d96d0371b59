/**
 * The functions that seem to have stopped working on a gRPC store that otherwise serves. The readiness probe and the final
 * reads say nothing of them. A suspicion decides only which requests are sent again (late-refusals.ts).
 */
import { groupBy } from "../../history/group.ts";
import type { History, Operation } from "../../history/history.ts";
import type { Nanos, NodeId } from "../../history/op.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { calmPeriods, periodAt } from "../../timeline/periods.ts";

/** A request to send again. */
export interface Suspect {
  readonly request: Operation;
  /** False if a correct system may go on failing it, because the request waits, is slow, or differs from those that work. */
  readonly isProof: boolean;
  /** How often its function has failed without an excuse since its last success. */
  readonly inARow?: number;
}

/** A single request may fail because of what it asks. */
export const IN_A_ROW = 3;
/** A function is also suspect if half of its last requests have failed, as when only the transactions that read still work. */
export const RECENT = 20;
/** For so long after a fault, a node that has not served yet may still be recovering. */
const RECOVERING: Nanos = 5 * SECOND;
/** These statuses are about the server, and not about the request or the data. */
const OF_SERVER = /^(?:UNAVAILABLE|INTERNAL): /;
const TIMEOUT = /^(?:DEADLINE_EXCEEDED: |no answer in time$)/;

function isUnserved(error = ""): boolean {
  return OF_SERVER.test(error) || TIMEOUT.test(error);
}

/** At most one request of each function that has worked before. */
export function stoppedIn(history: History): Suspect[] {
  if (!history.columns.errors.some(isUnserved)) return [];
  const unexcused = unexcusedIn(history);
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.index ?? Infinity;
  return [...groupBy(history.client, ({ f }) => f).values()].flatMap((requests) => {
    const lastSuccess = requests.findLastIndex(({ type }) => type === "ok");
    if (lastSuccess < 0) return [];
    const since = requests.slice(lastSuccess).filter((each) => unexcused.has(each));
    const recent = requests
      .filter((each) => each.invokeIndex < healed && (each.type === "ok" || unexcused.has(each)))
      .slice(-RECENT)
      .filter(({ type }) => type !== "ok");
    const hasStopped = since.length >= IN_A_ROW;
    const isMixed = recent.length >= RECENT / 2;
    const request = hasStopped ? since.at(-1) : isMixed ? recent.at(-1) : undefined;
    if (request === undefined) return [];
    return { request, isProof: hasStopped && OF_SERVER.test(request.error ?? ""), inARow: since.length };
  });
}

/** The requests that were not served although no fault was in force, and their node had recovered from the last one. */
function unexcusedIn(history: History): ReadonlySet<Operation> {
  const calm = calmPeriods(history);
  const lastServed = new Map<NodeId | undefined, Nanos>();
  const unexcused = new Set<Operation>();
  for (const operation of history.client) {
    const { type, error, askedNode, invokeTime, completeTime } = operation;
    if (type === "ok") lastServed.set(askedNode, invokeTime);
    const period = isUnserved(error) ? periodAt(calm, invokeTime) : undefined;
    if (period === undefined || completeTime > period.until) continue;
    if (invokeTime >= period.from + RECOVERING || (lastServed.get(askedNode) ?? -1) >= period.from)
      unexcused.add(operation);
  }
  return unexcused;
}
