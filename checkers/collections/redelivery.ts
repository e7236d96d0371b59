/**
 * A queue that delivers at least once: an element stays in it until a consumer acknowledges it, and is delivered again if
 * its consumer goes away. Unlike in `total-queue`, a dequeue of unknown outcome therefore excuses no loss.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { Findings, who } from "../findings.ts";
import { seconds } from "../properties/settling.ts";
import { withBound } from "../tried-bound.ts";
import { settledAt } from "./settled.ts";

export type AckQueueSignature = {
  enqueue: { in: number; out: null };
  /** Gives null if nothing is to be delivered. The process holds the element until its next dequeue, ack or abandon. */
  dequeue: { in: null; out: number | null };
  /** Acknowledges the element that the process holds, and gives it. */
  ack: { in: null; out: number };
  /** Closes the process's connection. */
  abandon: { in: null; out: null };
};

type Call = Operation<AckQueueSignature>;

interface Redelivery {
  /** How long the queue may take to deliver an element again, once its consumer is gone and the faults are over. */
  readonly within: Nanos;
  /** Whether the queue confirms an acknowledgement, and never delivers the element after that. */
  readonly confirmsAcks: boolean;
}

interface Element {
  enqueue?: Call;
  readonly deliveries: Call[];
  /** The acknowledgements that may have taken effect. */
  readonly acks: Call[];
  /** An empty dequeue, after its last delivery, by which it was overdue. */
  overdue?: Call | undefined;
}

export function redeliveryChecker({ within, confirmsAcks }: Redelivery): Checker<AckQueueSignature> {
  return {
    name: "redelivery",
    check(history) {
      const findings = new Findings();
      const elements = elementsOf(history, within);
      for (const [value, element] of elements) checkDeliveries(value, element, confirmsAcks, findings);
      const all = [...elements.values()];
      const outOf = all.filter(({ enqueue }) => enqueue?.type === "ok").length;
      const owed = all.filter(isOwed);
      const lost = owed.filter(({ overdue }) => overdue !== undefined);
      for (const element of lost) {
        const [enqueue, empty, last] = [
          element.enqueue as Call,
          element.overdue as Call,
          element.deliveries.at(-1),
        ];
        const fate = last
          ? `${who(last)} dequeued it without an ack, and it never came again`
          : "it never came out";
        findings.add(
          "lost element",
          "queue: what goes in comes out until it is acknowledged",
          [enqueue.completeIndex, ...(last ? [last.completeIndex] : []), empty.completeIndex],
          () =>
            `${who(enqueue)} enqueued ${enqueue.input}; ${fate}. After ${seconds(within)} without a fault, ${who(empty)} found the queue empty.`,
          { element: enqueue.input, affected: lost.length, outOf, redeliveryNs: within },
        );
      }
      const redelivered = all.filter(({ deliveries }) => deliveries.length > 1).length;
      const verdict = findings.verdict("redelivery", outOf, "elements", {
        doubt:
          owed.length > 0 ? `${owed.length} elements were never acknowledged, and may be lost` : undefined,
        evidence: { redelivered },
      });
      if (confirmsAcks)
        return withBound(verdict, isEmptySince(history, acksFinalAt(history, within)), {
          what: "deliveries after an ack for all of redeliveryMs",
          why: "no dequeue found the queue empty that long after the last ack and fault",
          remedy: "In a script, wait for that long after the last ack, and then dequeue.",
        });
      const what = "deliveries after an ack";
      const notCompared = [
        {
          what,
          why: "the workload allows them",
          remedy: "To forbid them, set the workload's option `confirmsAcks`.",
        },
      ];
      return { ...verdict, notCompared };
    },
  };
}

/** Whether an element may yet be delivered, so that it is worth waiting. */
export function awaitsRedelivery(history: History<AckQueueSignature>, within: Nanos): boolean {
  return [...elementsOf(history, within).values()].some((each) => isOwed(each) && each.overdue === undefined);
}

/** How long a dequeue has yet to wait to show that the confirmed acks are final. It is undefined if nothing is left to show. */
export function untilAcksAreFinal(history: History<AckQueueSignature>, within: Nanos): Nanos | undefined {
  const due = acksFinalAt(history, within);
  if (due === Infinity || isEmptySince(history, due)) return undefined;
  const findings = new Findings();
  for (const [value, element] of elementsOf(history, within)) checkDeliveries(value, element, true, findings);
  return findings.none ? Math.max(0, due - history.end) : undefined;
}

/** When every element that an ack has only hidden is due again. It is Infinity if no ack was confirmed. */
function acksFinalAt(history: History<AckQueueSignature>, within: Nanos): Nanos {
  const acks = history.byFunction("ack").filter(({ type }) => type === "ok");
  return acks.length === 0 ? Infinity : settledAt(history as unknown as History, acks, within);
}

function isEmptySince(history: History<AckQueueSignature>, time: Nanos): boolean {
  return history
    .byFunction("dequeue")
    .some(({ output, invokeTime }) => output === null && invokeTime >= time);
}

function isOwed({ enqueue, acks }: Element): boolean {
  return enqueue?.type === "ok" && acks.length === 0;
}

function elementsOf(history: History<AckQueueSignature>, within: Nanos): Map<number, Element> {
  const elements = new Map<number, Element>();
  const elementOf = (value: number): Element => {
    const element = elements.get(value) ?? { deliveries: [], acks: [] };
    elements.set(value, element);
    return element;
  };
  const held = new Map<number, Element>();
  const unacknowledged = new Set<Element>();
  // The last moment at which a fault ended, or a consumer may have dropped an element.
  let disturbed = settledAt(history as unknown as History, [], 0);
  for (const call of history.client) {
    const { process, type, completeTime, invokeTime } = call;
    if (call.f === "enqueue") unacknowledged.add(Object.assign(elementOf(call.input), { enqueue: call }));
    if (call.f === "enqueue" && type !== "info") continue;
    const own = held.get(process);
    held.delete(process);
    if (call.f === "ack" && type !== "fail" && own !== undefined) {
      own.acks.push(call);
      unacknowledged.delete(own);
    } else if (own !== undefined || type === "info") disturbed = Math.max(disturbed, completeTime);
    if (call.f !== "dequeue" || call.type !== "ok") continue;
    if (call.output !== null) {
      const element = Object.assign(elementOf(call.output), { overdue: undefined });
      element.deliveries.push(call);
      held.set(process, element);
    } else if (invokeTime >= disturbed + within) {
      const busy = new Set(held.values());
      for (const element of unacknowledged)
        if (!busy.has(element) && (element.enqueue?.completeTime ?? 0) + within <= invokeTime)
          element.overdue ??= call;
    }
  }
  return elements;
}

function checkDeliveries(
  value: number,
  { enqueue, deliveries, acks }: Element,
  confirmsAcks: boolean,
  findings: Findings,
): void {
  for (const by of deliveries) {
    const ack = acks.find(({ type, completeIndex }) => type === "ok" && completeIndex < by.invokeIndex);
    if (enqueue === undefined || enqueue.invokeIndex > by.completeIndex)
      findings.add(
        "unexpected element",
        "queue: nothing from nowhere",
        [by.completeIndex],
        () => `${who(by)} dequeued ${value}, which no client had enqueued.`,
        { value, ...(enqueue && { isWrittenLater: true }) },
      );
    else if (enqueue.type === "fail")
      findings.add(
        "aborted read",
        "queue: a failed enqueue has no effect",
        [enqueue.completeIndex, by.completeIndex],
        () =>
          `${who(by)} dequeued ${value}, although its enqueue by ${who(enqueue)} had definitely failed (${enqueue.error}).`,
        { value },
      );
    else if (confirmsAcks && ack !== undefined)
      findings.add(
        "delivery after its ack",
        "queue: a confirmed ack is final",
        [ack.completeIndex, by.completeIndex],
        () => `${who(by)} dequeued ${value}, although the ack of it by ${who(ack)} had been confirmed.`,
        { element: value },
      );
  }
}
