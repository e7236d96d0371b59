/**
 * A bound on the lag of transactions. Reads may be stale until the system has been left alone for a while: no write and
 * no fault for `settle` nanoseconds. A part of a history that lacks that pause, such as a shrunk script, proves no loss.
 */
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";

/** From when on reads must be complete; never, if the history is unfinished or a fault is left in force. */
export function settledAt(history: History, writes: Iterable<Operation>, settle: Nanos): Nanos {
  const spans = faultSpans(history);
  const isBroken = spans.some(({ until, healed }) => until === history.end && healed === null);
  if (history.columns.unfinished || isBroken) return Number.POSITIVE_INFINITY;
  let last = 0;
  for (const { until } of spans) last = Math.max(last, until);
  for (const { completeTime } of writes) last = Math.max(last, completeTime);
  return last + settle;
}
