/** The recovery of a run whose nodes were probed, from the events that `core/runner/faults/node-probes.ts` leaves in the trace. */
import type { ClusterEvent } from "../cluster.ts";
import type { Nanos } from "../history/op.ts";
import { MILLISECOND } from "../runtime/runtime.ts";
import type { Duration } from "./outages.ts";
import type { Period } from "./periods.ts";
import { RELAPSE } from "./recovery.ts";

export const PROBES_BEGIN = "probes-begin";
export const PROBE_GAP = "probe-gap";
export const PROBE_PERIOD: Nanos = 50 * MILLISECOND;

export interface Probed {
  readonly nodes: number;
  /** The times in which one node did not serve, by beginning. A gap that never ended lasts until Infinity. */
  readonly gaps: readonly Period[];
}

/** `load` is when the load began, on the history's clock. The result is undefined if the nodes were not probed. */
export function probedIn(trace: readonly ClusterEvent[], load: Nanos): Probed | undefined {
  const begin = trace.find(({ kind }) => kind === PROBES_BEGIN);
  if (begin === undefined) return undefined;
  const lead = (trace.find(({ kind }) => kind === "phase-load")?.time ?? load) - load;
  const gaps = trace
    .filter(({ kind }) => kind === PROBE_GAP)
    .map(({ time, detail: { beganMsAgo, endedMsAgo } }) => ({
      from: time - lead - Number(beganMsAgo) * MILLISECOND,
      until: endedMsAgo === null ? Infinity : time - lead - Number(endedMsAgo) * MILLISECOND,
    }));
  return { nodes: Number(begin.detail.nodes), gaps: gaps.sort((a, b) => a.from - b.from) };
}

/**
 * `window` reaches from the end of the fault to the next fault, or to the end of the load. A later gap counts only if most
 * nodes have one, as when a node that comes back unseats the leader, since one late message can hold up a single node.
 */
export function probedRecovery({ nodes, gaps }: Probed, window: Period): Duration {
  const isOfMajority = ({ from }: Period): boolean =>
    2 * gaps.filter((other) => other.from <= from && other.until > from).length > nodes;
  let recovered = window.from;
  for (const gap of gaps) {
    if (gap.from >= window.until - PROBE_PERIOD) break;
    const isOwn = gap.from <= window.from + PROBE_PERIOD;
    // A read that was under way when the next fault began says nothing about this fault.
    const isRelapse = gap.from <= recovered + RELAPSE && gap.until < window.until && isOfMajority(gap);
    if (isOwn || isRelapse) recovered = Math.max(recovered, gap.until);
  }
  const isOpen = recovered >= window.until;
  const seen = Math.min(recovered, window.until) - window.from;
  // A node that resumes takes a moment to respond to the reads that it has held, which is no recovery.
  const length = seen < PROBE_PERIOD ? 0 : seen;
  return { length, least: length, most: isOpen ? Infinity : length + PROBE_PERIOD, isOpen };
}
