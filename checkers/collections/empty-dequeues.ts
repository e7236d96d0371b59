/**
 * A dequeue returns null only if the queue is empty. An element was certainly in the queue during a dequeue if it was
 * acknowledged before, and a later operation still found it. A lost element therefore proves nothing here.
 *
 * A store may hide an element while another dequeue works on it, as SQL's `SKIP LOCKED` does. So each overlapping dequeue
 * that failed, and each dequeue of unknown outcome that has begun, excuses one element.
 */
import type { Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { did, type Enqueue, type QueueSignature, type Taking, taken } from "./total-queue.ts";

/** An element was in the queue from the completion of `enqueue` at least until the invocation of `by`. */
interface Stay {
  readonly enqueue: Enqueue;
  readonly by: Taking;
}

/** Adds that rule to a checker of queues. An unordered queue may ask only some of its shards, so it is not convicted. */
export function withEmptyDequeues(checker: Checker<QueueSignature>, fifo: boolean): Checker<QueueSignature> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      const misses = verdict.validity === "invalid" ? [] : missesIn(history);
      if (misses.length === 0) return verdict;
      if (!fifo) {
        const detail = `dequeues that returned null although the queue had elements: ${misses.length}`;
        if (history.byFunction("dequeue").every(({ type, output }) => type !== "ok" || output === null))
          return {
            ...verdict,
            validity: "unknown",
            reason: "no dequeue returned any of the queued elements",
          };
        const omission = { what: "empty dequeues", why: "the option fifo is false", detail };
        return { ...verdict, notCompared: [...(verdict.notCompared ?? []), omission] };
      }
      const findings = new Findings();
      for (const { dequeue, enqueue, by } of misses)
        findings.add(
          "false empty dequeue",
          "queue: empty only without elements",
          [enqueue.completeIndex, dequeue.invokeIndex, dequeue.completeIndex, by.completeIndex],
          () =>
            `${who(dequeue)} found the queue empty, although ${who(enqueue)} had enqueued ${JSON.stringify(enqueue.input)} before, and ${who(by)} ${did(by)} that element afterwards.`,
          { element: enqueue.input, culprit: dequeue.completeIndex },
        );
      return findings.verdict(verdict.checker, verdict.checked, "elements");
    },
  };
}

/** The dequeues that returned null although the queue had elements, each with one of those elements. */
function missesIn(history: History<QueueSignature>): (Stay & { readonly dequeue: Operation })[] {
  const dequeues = history.byFunction("dequeue");
  const empty = dequeues.filter(({ type, output }) => type === "ok" && output === null);
  if (empty.length === 0) return [];
  const unsuccessful = dequeues.filter(({ type }) => type !== "ok");
  const failures = unsuccessful
    .flatMap(({ type, completeIndex }) => (type === "fail" ? completeIndex : []))
    .sort((a, b) => a - b);
  const coming = staysIn(history).sort((a, b) => b.enqueue.completeIndex - a.enqueue.completeIndex);
  const present = new Set<Stay>();
  return empty.flatMap((dequeue) => {
    while ((coming.at(-1)?.enqueue.completeIndex ?? Infinity) < dequeue.invokeIndex)
      present.add(coming.pop() as Stay);
    let hidden =
      lowerBound(unsuccessful, ({ invokeIndex }) => invokeIndex < dequeue.completeIndex) -
      lowerBound(failures, (index) => index < dequeue.invokeIndex);
    for (const stay of present)
      if (stay.by.invokeIndex < dequeue.invokeIndex) present.delete(stay);
      else if (stay.by.invokeIndex > dequeue.completeIndex && hidden-- === 0) return { ...stay, dequeue };
    return [];
  });
}

/** An element stays until the first operation that takes it, or else until the last browse that shows it. */
function staysIn(history: History<QueueSignature>): Stay[] {
  const ends = new Map<number | string, Taking>();
  for (const by of history.byFunction("browse"))
    if (by.type === "ok") for (const value of by.output) ends.set(value, by);
  for (const { value, by } of [...taken(history, undefined)].reverse()) ends.set(value, by);
  return [...groupBy(history.byFunction("enqueue"), ({ input }) => input)].flatMap(
    ([value, [enqueue, again]]) => {
      const by = ends.get(value);
      return enqueue?.type === "ok" && again === undefined && by !== undefined ? { enqueue, by } : [];
    },
  );
}
