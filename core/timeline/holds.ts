/** When the fault `stall` held a thread. */
import type { ClusterEvent } from "../cluster.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import { THREAD_HELD, THREAD_RELEASED } from "../runtime/stalls.ts";

interface Hold {
  readonly held: ClusterEvent;
  /** Undefined if the run ended first. */
  readonly released: ClusterEvent | undefined;
}

export function holdsIn(trace: readonly ClusterEvent[]): Hold[] {
  const releases = trace.filter(({ kind }) => kind === THREAD_RELEASED);
  return trace
    .filter(({ kind }) => kind === THREAD_HELD)
    .map((held) => ({ held, released: releases.find(({ detail }) => detail.hold === held.detail.hold) }));
}

/** A stall only waits until a thread arrives at its point, and it hits only that thread's node. */
export function whileHeld(span: FaultSpan, trace: readonly ClusterEvent[]): FaultSpan {
  const { held, released } =
    holdsIn(trace).find(
      ({ held: { node, time } }) => span.nodes.includes(node) && time >= span.from && time <= span.until,
    ) ?? {};
  if (held === undefined) return span;
  const until = Math.min(span.until, released?.time ?? Infinity);
  return { ...span, nodes: [held.node], from: held.time, doneBy: held.time, until };
}
