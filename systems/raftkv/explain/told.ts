/** What the trace and the messages of a run add to a violation: shared by all who tell a part of its story. */
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import type { Violation } from "../../../reports/explain/violation.ts";
import type { Exchanges } from "./exchanges.ts";
import type { Beliefs } from "./leadership.ts";
import type { LogEntry } from "./logs.ts";
import type { Journeys, Place } from "./operation-traces.ts";
import type { Breach } from "./violations.ts";

export interface Told extends Violation {
  readonly beliefs: Beliefs;
  readonly journeys: Journeys;
  /** Every entry that any node had had by `until`. */
  readonly log: readonly LogEntry[];
  readonly exchanges: Exchanges;
  /** Where in the log an operation is, or how far the node was that answered it; undefined if that is not known. */
  readonly placeOf: (operation: Operation) => Place | undefined;
  readonly answeredAt: (operation: Operation) => Nanos;
  /** What was done against the rules of raft by then. */
  readonly forbidden: readonly Breach[];
}
