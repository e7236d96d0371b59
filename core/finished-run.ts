/** A run as it is stored: what reports and comparisons read. */
import type { FileOperation } from "./call-site.ts";
import type { ClusterEvent } from "./cluster.ts";
import type { History } from "./history/history.ts";
import type { NodeId } from "./history/op.ts";
import type { Plan } from "./plan.ts";
import type { MessageRecord, RunResult } from "./result.ts";

/** Everything a report needs to know about a run. */
export interface FinishedRun {
  readonly plan: Plan;
  readonly history: History;
  /** The journal ended in the middle of a line: the tester died. */
  readonly torn: boolean;
  readonly trace: readonly ClusterEvent[];
  readonly messages: readonly MessageRecord[];
  /** Of guests in a run that failed, oldest first. A long run keeps its last ones. */
  readonly files?: readonly FileOperation[];
  /** What members logged, oldest first; undefined where they were simulated. */
  readonly logs?: readonly { readonly node: NodeId; readonly lines: Iterable<LogLine> }[];
  /** Undefined if the tester died before the verdict. */
  readonly result: RunResult | undefined;
  /** Parts that are empty here because they were too large to read. */
  readonly omitted?: readonly ("trace" | "messages")[];
}

export interface LogLine {
  /** When, by the member's own clock, in milliseconds since 1970. */
  readonly wall: number;
  readonly text: string;
}
