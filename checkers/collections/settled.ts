/**
 * Eventual consistency with a deadline. Reads may be stale until the system has been left alone for a while: no write and
 * no fault for `settle` nanoseconds. A part of a history that lacks that pause, such as a shrunk script, proves no loss.
 */
import type { Checker } from "../../core/checker.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, Signature } from "../../core/history/op.ts";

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

/** The checker, which is `unknown` instead of valid unless every node that had clients served a settled `read`. */
export function onEveryNode<S extends Signature>(checker: Checker<S>, settle: Nanos): Checker<S> {
  return {
    name: checker.name,
    check(typed, budget) {
      const verdict = { ...checker.check(typed, budget), checker: checker.name };
      if (verdict.validity !== "valid") return verdict;
      const history = typed as unknown as History;
      const writes = history.client.filter(({ f }) => f !== "read");
      const from = settledAt(history, writes, settle);
      const unread = new Set(history.client.flatMap(({ askedNode }) => askedNode ?? []));
      for (const { askedNode = "", type, invokeTime } of history.byFunction("read"))
        if (type === "ok" && invokeTime >= from) unread.delete(askedNode);
      if (unread.size === 0) return verdict;
      return {
        ...verdict,
        validity: "unknown",
        reason: `no final read succeeded on ${[...unread].join(", ")}`,
      };
    },
  };
}
