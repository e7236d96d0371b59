/** A request may find no free client because the workload keeps its clients waiting on purpose. That is no slow store. */
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { lowerMedian, sumOf } from "../../core/statistics.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import { lengthOf, type Period, partitionPoint, union } from "../../core/timeline/periods.ts";
import { isRequest, isWait, pauseIn } from "../../core/timeline/requests.ts";

/** Whether the clients that send requests spend more time in the workload's own waits than their requests usually take. */
export function isPacedByWaits(operations: readonly Operation[]): boolean {
  const waits = operations.filter(isWait);
  if (waits.length === 0) return false;
  const requests = operations.filter(isRequest);
  const senders = new Set(requests.filter(({ type }) => type === "ok").map(({ process }) => process));
  const waited = sumOf(waits.filter(({ process }) => senders.has(process)).map(timeOf));
  return waited > requests.length * usualTimeOf(requests);
}

/**
 * Gives the part of a time in the queue for a client that is the workload's own doing. If waits set the pace, that is all
 * of it, except while some request hung.
 */
export function ownPartOfQueues(operations: readonly Operation[]): (queued: Period) => Nanos {
  if (!isPacedByWaits(operations)) return () => 0;
  const hanging = [...groupBy(operations.filter(isRequest), ({ f }) => f).values()].flatMap((own) => {
    const patience = patienceFor(usualTimeOf(own));
    return own.filter((each) => timeOf(each) > patience);
  });
  const stalls = union(hanging.map((each) => ({ from: each.invokeTime, until: each.completeTime })));
  return ({ from, until }) => {
    const first = partitionPoint(stalls.length, (i) => (stalls[i] as Period).until <= from);
    const end = partitionPoint(stalls.length, (i) => (stalls[i] as Period).from < until);
    const overlaps = stalls
      .slice(first, end)
      .map((stall) => ({ from: Math.max(from, stall.from), until: Math.min(until, stall.until) }));
    return until - from - lengthOf(overlaps);
  };
}

function timeOf(operation: Operation): Nanos {
  return operation.completeTime - operation.invokeTime - pauseIn(operation);
}

function usualTimeOf(requests: readonly Operation[]): Nanos {
  return lowerMedian(requests.filter(({ type }) => type === "ok").map(timeOf)) || 0;
}
