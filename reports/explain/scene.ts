/** What is known of a run besides its history: shared by all parts of its report. */

import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import { type Outage, outagesOf, type Traced } from "../../core/timeline/node-outages.ts";
import { endedByLaterTerm, type Leadership, leadersOf } from "./leadership.ts";
import { type DataLoss, dataLosses } from "./power-loss.ts";
import { successionOf } from "./succession.ts";

export interface Scene {
  readonly nodes: readonly NodeId[];
  /** The faults, each from the moment at which it took effect until that at which it ended. */
  readonly spans: readonly FaultSpan[];
  /** Empty if the system has no leaders, or does not say who they were. */
  readonly leaderships: readonly Leadership[];
  readonly outages: readonly Outage[];
  readonly losses: readonly DataLoss[];
}

/** Reads from a run who led when. `end` is the end of the run. */
export type Leaders = (run: FinishedRun, faults: readonly FaultSpan[], end: Nanos) => readonly Leadership[];

/** Without `leaders`, they are those that the trace shows. */
export function sceneOf<
  Run extends Traced & Pick<FinishedRun, "history"> & Partial<Pick<FinishedRun, "plan" | "messages">>,
>(run: Run, leaders?: (run: Run, faults: readonly FaultSpan[], end: Nanos) => readonly Leadership[]): Scene {
  const outages = outagesOf(run);
  const spans = faultsInForce(run, outages);
  // Without a single operation the history is over before it began, but not the run.
  const end = Math.max(run.history.end, run.trace.at(-1)?.time ?? 0);
  // Each service has a leader of its own, so one does not succeed another.
  const succession = leaders || run.plan?.services ? [] : successionOf(run, spans, outages, end);
  const known = leaders?.(run, spans, end) ?? (succession.length > 0 ? succession : leadersOf(run, end));
  const isOnWire =
    !leaders && run.trace.some(({ kind, detail }) => kind === "role" && detail.isElected === true);
  const leaderships = isOnWire ? known.map((each) => endedByLaterTerm(each, run.messages ?? [])) : known;
  const losses = dataLosses(run, spans);
  return { spans, nodes: membersOf(run, spans), leaderships, outages, losses };
}

/** Infinite for what lasted beyond the run, whose `until` is only the end of the record. */
export function endOf(period: FaultSpan | Leadership): Nanos {
  return ("end" in period ? period.end === "end of run" : period.isOpen) ? Infinity : period.until;
}

/** Who stands in the trace for what is done to all nodes, or by none. */
const NO_NODES: ReadonlySet<string> = new Set(["tester", "clients", ""]);

/** The nodes that the run speaks of, in natural order: n2 before n10. */
function membersOf(run: Pick<FinishedRun, "history" | "trace">, spans: readonly FaultSpan[]): NodeId[] {
  const names = new Set<NodeId>(run.history.columns.nodes);
  for (const { node } of run.history.nemesis) if (node !== undefined) names.add(node);
  for (const { node } of run.trace) if (!NO_NODES.has(node)) names.add(node);
  for (const { nodes, cut } of spans) for (const node of [...nodes, ...cut.flat()]) names.add(node);
  return [...names].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
}
