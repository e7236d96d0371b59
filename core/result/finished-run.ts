/** A stored run, as reports and comparisons read it. */

import type { FileOperation } from "../cluster/call-site.ts";
import type { UsageSample } from "../cluster/usage.ts";
import type { ClusterEvent } from "../cluster.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { Plan } from "../plan.ts";
import type { MessageRecord, RunResult } from "../result.ts";
import type { RequestRecord } from "./requests.ts";

/** Everything a report needs to know about a run. */
export interface FinishedRun {
  readonly plan: Plan;
  readonly history: History;
  /** Whether the journal ends in the middle of a line, because Faultline was killed. */
  readonly torn: boolean;
  readonly trace: readonly ClusterEvent[];
  readonly messages: readonly MessageRecord[];
  /** The requests of a steady load, with the times at which they were due. */
  readonly requests?: readonly RequestRecord[];
  /** The file operations of guests in a failed run, oldest first. A long run keeps only its last ones. */
  readonly files?: readonly FileOperation[];
  /** The log lines of the nodes, oldest first; undefined for simulated nodes. */
  readonly logs?: readonly { readonly node: NodeId; readonly lines: Iterable<LogLine> }[];
  /**
   * The memory and the CPU time of real nodes, oldest first.
   *
   * @hidden
   */
  readonly usage?: readonly UsageSample[];
  /** Undefined if Faultline was killed before the verdict. */
  readonly result: RunResult | undefined;
  /** Parts that are empty here because they were too large to read. */
  readonly omitted?: readonly ("trace" | "messages")[];
}

export interface LogLine {
  /** When the line was logged, in milliseconds since 1970. */
  readonly wall: number;
  readonly text: string;
}

/**
 * The file that says when the lines of a real node's log were read, since a program may log no time, or that of a skewed
 * clock. Each of its lines has the number of non-empty lines so far, and the milliseconds since 1970.
 */
export function timesFileOf(log: string): string {
  return `${log}.times`;
}

/**
 * When the load of the last round ended; undefined if the run had no recovery. The result's `phases` have only the last
 * recovery, which may come after the final reads and the minority test.
 */
export function endOfLoad({ trace, result }: Pick<FinishedRun, "trace" | "result">): Nanos | undefined {
  if (result?.phases.round === undefined) return result?.phases.recovery;
  const recoveries = trace.filter(({ kind }) => kind === "phase-recovery");
  return recoveries[(result.rounds?.run ?? 1) - 1]?.time ?? result.phases.recovery;
}
