/** When a request counts as having hung. */
import type { Nanos } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";

/** A request has hung if it took longer than both of these. */
export const HANG = { medians: 5, least: 100 * MILLISECOND };

/** Requests that have nothing to wait for have stalled, if one waits for longer than this while none is served. */
export const STALL: Nanos = SECOND;

/** The kinds that never wait on purpose. A workload with `unconditional` writes serves its reads and its `cas` at once too. */
export function promptKinds(unconditional: readonly string[]): readonly string[] {
  return unconditional.length === 0 ? [] : [...unconditional, "read", "cas"];
}

/** After how long a request of a kind with this usual latency has hung. */
export function patienceFor(latency: Nanos): Nanos {
  return Math.max(HANG.medians * latency, HANG.least);
}
