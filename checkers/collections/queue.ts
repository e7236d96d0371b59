/**
 * First in, first out, among the elements that were enqueued only once. Losses are checked by `total-queue`.
 *
 * The bad patterns of Henzinger, Sezgin and Vafeiadis, "Aspect-Oriented Linearizability Proofs" (CONCUR 2013,
 * section 3): an element taken before its enqueue began; and one that overtakes another, though it was enqueued
 * after the other and taken before it. A queue without them is linearizable if no dequeue found it empty. One sweep,
 * O(n log n).
 */
import type { Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { type Interval, visitPrecedents } from "../precedence.ts";
import {
  checkCause,
  did,
  type Enqueue,
  type Look,
  type QueueSignature,
  type Taking,
  taken,
  withEachLook,
} from "./total-queue.ts";

/** An element and the two operations on it; the interval is that in which it entered the queue. */
interface Element extends Interval {
  readonly enqueue: Enqueue;
  readonly by: Taking | undefined;
}

export const queue: Checker<QueueSignature> = withEachLook("queue", (history, look) => {
  const findings = new Findings();
  const enqueues = new Map<number | string, Enqueue>();
  let doubt: string | undefined;
  for (const [element, [enqueue, again]] of groupBy(history.byFunction("enqueue"), ({ input }) => input))
    if (again === undefined) enqueues.set(element, enqueue as Enqueue);
    else doubt ??= `element ${JSON.stringify(element)} was enqueued more than once, so the order is unknown`;
  const takings = new Map<number | string, Taking>();
  for (const { value, by } of taken(history, look)) {
    const other = takings.get(value);
    if (other === undefined || by.completeIndex < other.completeIndex) takings.set(value, by);
  }
  const elements = [...enqueues.values()].flatMap((enqueue) =>
    enqueue.type === "fail" ? [] : [asElement(enqueue, takings.get(enqueue.input))],
  );
  for (const { enqueue, by } of elements) checkCause(enqueue, by, findings);
  checkOvertaking(elements, findings);
  checkLeftBehind(elements, history, look, findings);
  for (const all of [...history.byFunction("drain"), ...history.byFunction("browse")])
    if (all.type === "ok") checkAll(all, enqueues, findings);
  const checked = elements.filter(({ by }) => by !== undefined).length;
  return findings.verdict("queue", doubt === undefined ? checked : Math.max(1, checked), "elements", {
    doubt,
  });
});

/** Whatever the outcome of its enqueue, an element was in the queue before it was dequeued. */
function asElement(enqueue: Enqueue, by: Taking | undefined): Element {
  const acknowledged = enqueue.type === "ok" ? enqueue.completeIndex : Number.POSITIVE_INFINITY;
  const completeIndex = Math.min(acknowledged, by?.completeIndex ?? Number.POSITIVE_INFINITY);
  return { enqueue, by, invokeIndex: enqueue.invokeIndex, completeIndex };
}

/** Of the elements that had entered before another was enqueued, none may begin to leave after it has left. */
function checkOvertaking(elements: readonly Element[], findings: Findings): void {
  const left = elements.filter(({ by }) => by !== undefined);
  visitPrecedents(
    left,
    ({ by }) => by?.invokeIndex ?? 0,
    (second, first) => {
      const { by } = second;
      if (by === undefined || first.by === undefined || first.by.invokeIndex < by.completeIndex) return;
      const last = first.by;
      findings.add(
        "element out of order",
        "queue: first in, first out",
        [first.completeIndex, second.invokeIndex, by.completeIndex, last.invokeIndex],
        () =>
          `${name(first.enqueue)} was in the queue before ${who(second.enqueue)} began to enqueue ${name(second.enqueue)}, yet ${name(second.enqueue)} had been dequeued by ${who(by)} before ${who(last)} began to dequeue ${name(first.enqueue)}.`,
        { element: first.enqueue.input, laterElement: second.enqueue.input, culprit: by.completeIndex },
      );
    },
  );
}

/**
 * The same for elements that no client received. Each needs a dequeue of unknown outcome that may have taken it in time,
 * and cannot have left while an earlier element is still in the queue.
 */
function checkLeftBehind(
  elements: readonly Element[],
  history: History<QueueSignature>,
  look: Look | undefined,
  findings: Findings,
): void {
  const silent = history.client.filter(({ f, type }) => f !== "enqueue" && f !== "browse" && type === "info");
  const drained = silent.find(({ f }) => f === "drain")?.invokeIndex ?? Number.POSITIVE_INFINITY;
  const missing = elements
    .filter(({ by }) => by === undefined)
    .sort((a, b) => a.completeIndex - b.completeIndex);
  for (const second of elements) {
    const { by } = second;
    if (by === undefined || by.completeIndex > drained) continue;
    const earlier = lowerBound(missing, ({ completeIndex }) => completeIndex < second.invokeIndex);
    const excuses = lowerBound(silent, ({ invokeIndex }) => invokeIndex < by.completeIndex);
    if (earlier <= excuses) continue;
    const first = missing[excuses] as Element;
    findings.add(
      "element left behind",
      "queue: first in, first out",
      [first.completeIndex, second.invokeIndex, by.completeIndex],
      () =>
        `${name(first.enqueue)} was in the queue before ${who(second.enqueue)} began to enqueue ${name(second.enqueue)}; ${who(by)} ${did(by)} ${name(second.enqueue)}, and no client ever dequeued ${name(first.enqueue)}.`,
      { element: first.enqueue.input, laterElement: second.enqueue.input },
    );
  }
  // Without a dequeue of unknown outcome, `total-queue` reports every missing element as lost.
  if (look === undefined || silent.length === 0) return;
  const [oldest] = elements
    .filter(({ by }) => by?.f === "browse")
    .sort((a, b) => a.completeIndex - b.completeIndex);
  for (const gone of missing)
    if (
      oldest !== undefined &&
      oldest.completeIndex < gone.invokeIndex &&
      gone.completeIndex < look.invokeIndex
    )
      findings.add(
        "element left behind",
        "queue: first in, first out",
        [oldest.completeIndex, gone.invokeIndex, look.completeIndex],
        () =>
          `${name(oldest.enqueue)} was in the queue before ${who(gone.enqueue)} began to enqueue ${name(gone.enqueue)}; ${who(look)} still found ${name(oldest.enqueue)}, but ${name(gone.enqueue)} was gone.`,
        { element: oldest.enqueue.input, laterElement: gone.enqueue.input },
      );
}

/** An operation that returns all elements must return them in the order of the queue. */
function checkAll(
  all: Taking & { readonly f: "drain" | "browse" },
  enqueues: ReadonlyMap<number | string, Enqueue>,
  findings: Findings,
): void {
  let earliest: Enqueue | undefined;
  for (const value of all.output.toReversed()) {
    const enqueue = enqueues.get(value);
    if (enqueue === undefined || enqueue.type !== "ok") continue;
    const first = earliest;
    if (first !== undefined && first.completeIndex < enqueue.invokeIndex)
      findings.add(
        "element out of order",
        "queue: first in, first out",
        [first.completeIndex, enqueue.invokeIndex, all.completeIndex],
        () =>
          `${who(all)} ${all.f === "drain" ? "drained" : "found"} ${name(enqueue)} before ${name(first)}, which had been enqueued before ${who(enqueue)} began to enqueue ${name(enqueue)}.`,
        { element: first.input, laterElement: enqueue.input },
      );
    if (first === undefined || enqueue.completeIndex < first.completeIndex) earliest = enqueue;
  }
}

function name({ input }: Enqueue): string {
  return JSON.stringify(input);
}
