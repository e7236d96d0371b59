/** How long a system of services may need by its own clocks, beyond the usual bounds of a recovery. */

import type { Clocks } from "../cluster/waits.ts";
import { effectOf, type Fault } from "../fault.ts";
import { type FaultSpan, faultSpans } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos, Signature } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Workload } from "../workload.ts";

/** The usual bounds allow for the backoff after an outage of this length. */
const SHORT_OUTAGE: Nanos = 40 * SECOND;
/** TCP and gRPC back off for up to two minutes, and gRPC adds a fifth as jitter. */
export const LONGEST_BACKOFF: Nanos = 150 * SECOND;
/** Somewhat more than a quarter of an hour. */
const LONGEST_REDELIVERY: Nanos = 1_100 * SECOND;

/**
 * When every caller has tried again that has backed off during a long outage; 0 if there was none. Pauses that double
 * become as long as the outage itself. Any fault counts as an outage unless it declares that it only degrades the system.
 * The latest span of `lasting` does not count, since it has not ended.
 */
export function endOfBackoff(history: History, faults: readonly Fault[], lasting?: string): Nanos {
  const spans = faultSpans(history);
  const open = spans.findLast(({ fault }) => fault === lasting);
  const ends = spans
    .filter((span) => span !== open && effectOf(span.fault, faults) !== "degraded" && backoffAfter(span) > 0)
    .map((span) => span.until + backoffAfter(span));
  return Math.max(0, ...ends);
}

/** How long callers may go on backing off after a fault, beyond the usual bounds. */
export function backoffAfter({ from, until }: FaultSpan): Nanos {
  return until - from > SHORT_OUTAGE ? Math.min(until - from, LONGEST_BACKOFF) : 0;
}

/** How long a queue may take to redeliver; 0 unless its programs have a timer or a lease that is longer than `usual`. */
export function redeliveryTime(usual: Nanos | undefined, clocks: Clocks | undefined): Nanos {
  if (usual === undefined || clocks === undefined) return 0;
  const waits = [...clocks.timers, ...clocks.leases].map((seconds) => seconds * SECOND);
  return waits.some((wait) => usual < wait && wait <= LONGEST_REDELIVERY) ? LONGEST_REDELIVERY : 0;
}

/** The most that one round of a run may wait on purpose, beyond the usual bounds. */
export function longestWaiting(workload: Workload<Signature, never>, hasServices: boolean): Nanos {
  const { settlesWithin = 0, redeliversAfter } = workload;
  // A state may go on changing for twice that time, and the probes take it once more.
  const reading = 5 * settlesWithin + (redeliversAfter === undefined ? 0 : LONGEST_REDELIVERY);
  return reading + (hasServices ? 3 * LONGEST_BACKOFF : 0);
}
