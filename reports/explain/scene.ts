/** What is known of a run besides its history: shared by all parts of its report. */
import type { Verdict } from "../../core/checker.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Reign } from "./leadership.ts";

export interface Scene {
  readonly nodes: readonly NodeId[];
  readonly spans: readonly FaultSpan[];
  /** Empty if the system has no leaders, or does not say who they were. */
  readonly reigns: readonly Reign[];
}

/** Reads from a run who led when. `end` is the end of the run. */
export type Leaders = (run: FinishedRun, faults: readonly FaultSpan[], end: Nanos) => readonly Reign[];

export function sceneOf(run: FinishedRun, leaders?: Leaders): Scene {
  const spans = faultSpans(run.history);
  // Without a single operation the history is over before it began, but not the run.
  const end = Math.max(run.history.end, run.trace.at(-1)?.time ?? 0);
  return { spans, nodes: membersOf(run, spans), reigns: leaders?.(run, spans, end) ?? [] };
}

/** Who stands in the trace for what is done to all nodes, or by none. */
const NO_NODES: ReadonlySet<string> = new Set(["tester", "clients", ""]);

/** The nodes that the run speaks of, in natural order: n2 before n10. */
function membersOf(run: Pick<FinishedRun, "history" | "trace">, spans: readonly FaultSpan[]): NodeId[] {
  const names = new Set<NodeId>(run.history.columns.nodes);
  for (const { node } of run.history.nemesis) if (node !== undefined) names.add(node);
  for (const { node } of run.trace) if (!NO_NODES.has(node)) names.add(node);
  for (const { nodes, cut } of spans) for (const node of [...nodes, ...cut.flat()]) names.add(node);
  const padded = (name: string): string => name.replace(/\d+/g, (digits) => digits.padStart(8, "0"));
  return [...names].sort((a, b) => (padded(a) < padded(b) ? -1 : 1));
}

/** What a simulated machine tells of a process that was ended from outside. */
export const ENDS: ReadonlySet<string> = new Set(["process-ended", "power-lost"]);

/** Something that was done, and what to say of it. */
export interface Deed {
  readonly time: Nanos;
  readonly sentence: string;
}

/** The sentences by time, each once. */
export function inOrder(deeds: readonly Deed[]): string[] {
  return [...new Set(deeds.toSorted((a, b) => a.time - b.time).map(({ sentence }) => sentence))];
}

/** When a checker that looks inside saw what it found. */
export function momentOf({ evidence = null }: Verdict): Nanos | undefined {
  const { time } = fields(evidence);
  return typeof time === "number" ? time : undefined;
}
