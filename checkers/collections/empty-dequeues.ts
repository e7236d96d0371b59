/**
 * A dequeue returns null only if the queue is empty. An element was certainly in the queue during a dequeue if it was
 * acknowledged before, and a later operation still found it. A lost element therefore proves nothing here.
 *
 * A store may hide an element while another dequeue works on it, as SQL's `SKIP LOCKED` does. So each overlapping dequeue
 * that failed, and each dequeue of unknown outcome that has begun, excuses one element.
 */
import type { Checker, Verdict } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Omission } from "../../core/scope.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { did, type Enqueue, type QueueSignature, type Taking, taken } from "./total-queue.ts";

/** An element was in the queue from the completion of `enqueue` at least until the invocation of `by`. */
interface Stay {
  readonly enqueue: Enqueue;
  readonly by: Taking;
}

const [FALSE_EMPTY, GUARANTEE] = ["false empty dequeue", "queue: empty only without elements"];

/** Adds that rule to a checker of queues. An unordered queue may ask only some of its shards, so it is not convicted. */
export function withEmptyDequeues(checker: Checker<QueueSignature>, fifo: boolean): Checker<QueueSignature> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      const misses = verdict.validity === "invalid" ? [] : missesIn(history);
      if (misses.length === 0) return verdict;
      if (!fifo) {
        if (history.byFunction("dequeue").every(({ type, output }) => type !== "ok" || output === null))
          return {
            ...verdict,
            validity: "unknown",
            reason: "no dequeue returned any of the queued elements",
          };
        return listing(verdict, misses.length, { why: "the option fifo is false" });
      }
      const findings = new Findings();
      for (const { dequeue, enqueue, by } of misses)
        findings.add(
          FALSE_EMPTY,
          GUARANTEE,
          [enqueue.completeIndex, dequeue.invokeIndex, dequeue.completeIndex, by.completeIndex],
          () =>
            `${who(dequeue)} found the queue empty, although ${who(enqueue)} had enqueued ${JSON.stringify(enqueue.input)} before, and ${who(by)} ${did(by)} that element afterwards.`,
          { element: enqueue.input, culprit: dequeue.completeIndex },
        );
      return findings.verdict(verdict.checker, verdict.checked, "elements");
    },
  };
}

/** For a model that allows such dequeues: its verdicts say how many there were. */
export function withUncheckedEmpties(
  checker: Checker<QueueSignature>,
  reason: Reason,
): Checker<QueueSignature> {
  return {
    ...checker,
    check: (history, budget) => listing(checker.check(history, budget), missesIn(history).length, reason),
  };
}

/**
 * The stricter rule of the model `queue`: a dequeue or a drain returns nothing only if the queue may have been empty at some
 * moment of that operation. No other checker reports a loss there, so an element that never comes out stays in the queue.
 */
export function withEmptyMoments(checker: Checker<QueueSignature>): Checker<QueueSignature> {
  return {
    ...checker,
    check(history, budget) {
      const verdict = checker.check(history, budget);
      const empty = history.client.filter(
        (each) =>
          each.type === "ok" &&
          (each.f === "drain" ? each.output.length === 0 : each.f === "dequeue" && each.output === null),
      );
      if (verdict.validity === "invalid" || empty.length === 0) return verdict;
      const takers = takersIn(history);
      const spans = acknowledgedOnce(history)
        .map((enqueue) => ({ enqueue, end: takers.get(enqueue.input)?.invokeIndex ?? Infinity }))
        .filter(({ enqueue, end }) => enqueue.completeIndex < end)
        .sort((a, b) => (a.end === b.end ? 0 : a.end - b.end));
      const starts = spans.map(({ enqueue }) => enqueue.completeIndex).sort((a, b) => a - b);
      const entered = (index: number): number => lowerBound(starts, (start) => start < index);
      const drained =
        history.byFunction("drain").find(({ type }) => type === "info")?.invokeIndex ?? Infinity;
      const [findings, hiddenFrom] = [new Findings(), hidingIn(history)];
      let excused = 0;
      for (const dequeue of empty) {
        const { invokeIndex, completeIndex } = dequeue;
        let left = lowerBound(spans, ({ end }) => end < invokeIndex);
        let fewest = entered(invokeIndex) - left;
        for (let span = spans[left]; span && span.end < completeIndex; span = spans[left])
          fewest = Math.min(fewest, entered(span.end) - ++left);
        if (fewest === 0) continue;
        if (drained < completeIndex || fewest <= hiddenFrom(dequeue)) excused++;
        else
          findings.addLazily(FALSE_EMPTY, GUARANTEE, () => {
            const { enqueue, end } = spans.findLast(
              (span) => span.enqueue.completeIndex < invokeIndex,
            ) as (typeof spans)[number];
            const fate =
              end < completeIndex
                ? "other elements had arrived before any client began to take it"
                : "no client had taken it";
            return {
              witness: [enqueue.completeIndex, invokeIndex, completeIndex],
              explanation: `${who(dequeue)} found the queue empty, although ${who(enqueue)} had enqueued ${JSON.stringify(enqueue.input)} before, and ${fate}.`,
              facts: { element: enqueue.input, culprit: completeIndex },
            };
          });
      }
      if (!findings.none) return findings.verdict(verdict.checker, verdict.checked, "elements");
      const why = "an operation that failed, or whose outcome is unknown, may have hidden the elements";
      return listing(verdict, excused, { why });
    },
  };
}

type Reason = Pick<Omission, "why" | "remedy">;

function listing(verdict: Verdict, count: number, reason: Reason): Verdict {
  if (count === 0) return verdict;
  const detail = `dequeues that returned null although the queue had elements: ${count}`;
  return {
    ...verdict,
    notCompared: [...(verdict.notCompared ?? []), { what: "empty dequeues", ...reason, detail }],
  };
}

/** Returns how many elements the unsuccessful dequeues may hide from an operation. */
function hidingIn(history: History<QueueSignature>): (by: Operation) => number {
  const unsuccessful = history.byFunction("dequeue").filter(({ type }) => type !== "ok");
  const failures = unsuccessful
    .flatMap(({ type, completeIndex }) => (type === "fail" ? completeIndex : []))
    .sort((a, b) => a - b);
  return (by) =>
    lowerBound(unsuccessful, ({ invokeIndex }) => invokeIndex < by.completeIndex) -
    lowerBound(failures, (index) => index < by.invokeIndex);
}

/** The dequeues that returned null although the queue had elements, each with one of those elements. */
function missesIn(history: History<QueueSignature>): (Stay & { readonly dequeue: Operation })[] {
  const empty = history.byFunction("dequeue").filter(({ type, output }) => type === "ok" && output === null);
  if (empty.length === 0) return [];
  const hiddenFrom = hidingIn(history);
  const coming = staysIn(history).sort((a, b) => b.enqueue.completeIndex - a.enqueue.completeIndex);
  const present = new Set<Stay>();
  return empty.flatMap((dequeue) => {
    while ((coming.at(-1)?.enqueue.completeIndex ?? Infinity) < dequeue.invokeIndex)
      present.add(coming.pop() as Stay);
    let hidden = hiddenFrom(dequeue);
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
  for (const [value, by] of takersIn(history)) ends.set(value, by);
  return acknowledgedOnce(history).flatMap((enqueue) => {
    const by = ends.get(enqueue.input);
    return by === undefined ? [] : { enqueue, by };
  });
}

/** For each element, the first operation that takes it. */
function takersIn(history: History<QueueSignature>): Map<number | string, Taking> {
  return new Map([...taken(history, undefined)].reverse().map(({ value, by }) => [value, by]));
}

/** The acknowledged enqueues of the elements that were enqueued only once. */
function acknowledgedOnce(history: History<QueueSignature>): Enqueue[] {
  return [...groupBy(history.byFunction("enqueue"), ({ input }) => input).values()].flatMap(
    ([enqueue, again]) => (enqueue?.type === "ok" && again === undefined ? enqueue : []),
  );
}
