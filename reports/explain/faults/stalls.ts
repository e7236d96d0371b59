/** Where the threads that stalls have held stood still, and for how long. */
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { FaultSpan } from "../../../core/history/fault-spans.ts";
import { THREAD_HELD, THREAD_RELEASED } from "../../../core/runtime/stalls.ts";
import { lasting } from "../../html/format.ts";

/** A random run may have many stalls, and the last ones are nearest to its failure. */
const MOST_DESCRIBED = 2;

interface Hold {
  readonly held: ClusterEvent;
  /** Undefined if the run ended first. */
  readonly released: ClusterEvent | undefined;
}

function holdsIn(trace: readonly ClusterEvent[]): Hold[] {
  const releases = trace.filter(({ kind }) => kind === THREAD_RELEASED);
  return trace
    .filter(({ kind }) => kind === THREAD_HELD)
    .map((held) => ({ held, released: releases.find(({ detail }) => detail.hold === held.detail.hold) }));
}

/** A sentence for each of the last stalls: "n1's thread stood still for 2.1 s before fsync in main.save, log.go:31". */
export function describeStalls(trace: readonly ClusterEvent[]): string[] {
  return holdsIn(trace)
    .slice(-MOST_DESCRIBED)
    .map(({ held: { node, time, detail }, released }) => {
      const length = released === undefined ? "until the run ended" : `for ${lasting(released.time - time)}`;
      const place = `${detail.call} in ${detail.in}${detail.source === undefined ? "" : `, ${detail.source}`}`;
      return detail.isCallback === true
        ? `${node}'s callback was held back ${length} at ${place}`
        : `${node}'s thread stood still ${length} before ${place}`;
    });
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
