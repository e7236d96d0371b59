/** Names the programs and the clocks of real nodes that have kept the true time under a clock fault. */
import type { ClusterEvent } from "../../cluster.ts";
import { strings } from "../../history/fault-spans.ts";
import { CLOCK_SET } from "../../history/node-state.ts";
import { altered, type Omission } from "../../scope.ts";

/** The kind of a trace event. Its `programs` have worked under a clock fault without reading the moved clock. */
export const UNSKEWED = "unskewed-programs";

export function unskewedIn(trace: readonly ClusterEvent[]): Omission[] {
  return [...programsIn(trace), ...monotonicClocksIn(trace)];
}

function listed(names: readonly string[]): string {
  return [...new Set(names)].sort().join(", ");
}

function monotonicClocksIn(trace: readonly ClusterEvent[]): Omission[] {
  const drifts = trace.some(
    ({ kind, detail }) => kind === CLOCK_SET && detail.clocks === "wall" && detail.rate !== 1,
  );
  const sentence =
    "A real node drifts only in its wall clock, and timers such as etcd's use the monotonic clock.";
  return drifts ? [altered("a drift of timers", sentence)] : [];
}

function programsIn(trace: readonly ClusterEvent[]): Omission[] {
  const events = trace.filter(({ kind }) => kind === UNSKEWED);
  if (events.length === 0) return [];
  const programs = listed(events.flatMap(({ detail }) => strings(detail.programs)));
  const nodes = listed(events.map(({ node }) => node));
  const sentence = `The clock faults did not reach ${programs} on ${nodes}, which ran without reading a clock through the vDSO.`;
  return [altered(`a wrong clock for ${programs}`, sentence)];
}
