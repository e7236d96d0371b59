/** Names the programs of real nodes that have kept the true time while the clock of their node was wrong. */
import type { ClusterEvent } from "../../cluster.ts";
import { strings } from "../../history/fault-spans.ts";
import { altered, type Omission } from "../../scope.ts";

/** The kind of a trace event. Its `programs` have worked under a clock fault without reading the moved clock. */
export const UNSKEWED = "unskewed-programs";

export function unskewedIn(trace: readonly ClusterEvent[]): Omission[] {
  const events = trace.filter(({ kind }) => kind === UNSKEWED);
  if (events.length === 0) return [];
  const listed = (names: readonly string[]): string => [...new Set(names)].sort().join(", ");
  const programs = listed(events.flatMap(({ detail }) => strings(detail.programs)));
  const nodes = listed(events.map(({ node }) => node));
  const sentence = `The clock faults did not reach ${programs} on ${nodes}, which ran without reading a clock through the vDSO.`;
  return [altered(`a wrong clock for ${programs}`, sentence)];
}
