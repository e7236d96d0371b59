/** What is known of a run and of the violation that is told: shared by all who tell a part of the story. */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import type { FinishedRun } from "../../core/finished-run.ts";
import { type FaultSpan, fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { LogEntry } from "../../systems/raftkv/explain/logs.ts";
import type { Journeys, Place } from "../../systems/raftkv/explain/operation-traces.ts";
import type { Breach } from "../../systems/raftkv/explain/violations.ts";
import type { Exchanges } from "./exchanges.ts";
import type { Beliefs, Reign } from "./leadership.ts";

/** What is known of a run besides the history; made once and shared by the parts of the report. */
export interface Scene {
  readonly nodes: readonly NodeId[];
  readonly spans: readonly FaultSpan[];
  readonly reigns: readonly Reign[];
}

/** Something that was done, and what to say of it. */
export interface Deed {
  readonly time: Nanos;
  readonly sentence: string;
}

export interface Told {
  readonly run: FinishedRun;
  readonly scene: Scene;
  readonly beliefs: Beliefs;
  readonly journeys: Journeys;
  /** Every entry that any node had had by `until`. */
  readonly log: readonly LogEntry[];
  readonly exchanges: Exchanges;
  readonly placeOf: (operation: Operation) => Place | undefined;
  readonly answeredAt: (operation: Operation) => Nanos;
  /** What was done against the rules of raft by then. */
  readonly forbidden: readonly Breach[];
  readonly anomaly: Anomaly;
  readonly verdict: Verdict;
  readonly witness: readonly Operation[];
  readonly from: Nanos;
  readonly until: Nanos;
}

/** When a checker that looks inside saw what it found. */
export function momentOf({ evidence = null }: Verdict): Nanos | undefined {
  const { time } = fields(evidence);
  return typeof time === "number" ? time : undefined;
}
