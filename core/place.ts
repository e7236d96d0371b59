/** A `Place` is a system on a backend: simulated, as processes, or in containers. */

import type { FileOperation } from "./call-site.ts";
import type { Verdict } from "./checker.ts";
import type { Ability, Cluster, ClusterEvent } from "./cluster.ts";
import type { Coverage } from "./coverage.ts";
import type { Fault } from "./fault.ts";
import type { Nanos, Op } from "./history/op.ts";
import type { Plan } from "./plan.ts";
import type { MessageRecord, NodeEnd } from "./result.ts";
import type { AssertionLog } from "./runtime/assertions.ts";
import type { Runtime } from "./runtime/runtime.ts";
import type { ServiceNodes } from "./services.ts";

export interface Place<Api> {
  readonly name: string;
  /** One sentence for `faultline list backends`. */
  readonly summary: string;
  /** Names of the systems it can run. */
  readonly systems: readonly string[];
  /** What can be done there to a cluster of this plan. Throws UsageError if the plan cannot be run there at all. */
  abilities(plan: Plan): ReadonlySet<Ability>;
  /** Why something cannot be done there which can be done on other machines, and what would help. */
  lacks?(ability: Ability): string | undefined;
  /** The form that a fault takes there. Text says why it is refused, whatever the abilities are. */
  adapt?(fault: Fault): Fault | string;
  /** Its services, if there is more to say of them than the system does. */
  services?(plan: Plan): readonly ServiceNodes[];
  /** The kinds of events that nodes report there. Left out, faults may wait for any. */
  readonly events?: readonly string[];
  /** `needs` is what the run's faults will ask for: a backend may leave out other costly abilities. None by default. */
  boot(plan: Plan, watch: Watching, needs?: ReadonlySet<Ability>): Promise<Stage<Api>>;
}

/** What to keep of the inside of a run beyond the history. */
export interface Watching {
  /** Every message between hosts, for the space-time diagram. */
  readonly messages: boolean;
  /** With the messages: the file operations of guests, and the line behind each of both. It slows the run down. */
  readonly callSites?: boolean;
  /** A directory for what members leave behind, where they do: logs, and data if the run failed. Made if needed. */
  readonly remains?: string;
}

/** A booted cluster and the time it lives in. */
export interface Stage<Api> {
  readonly cluster: Cluster<Api>;
  /** Time and randomness for the runner and its clients. */
  readonly runtime: Runtime;
  /**
   * Lets time pass until `work` has settled; rejects if it does. Gives a reason in words if it had to give up: the
   * system kept itself busy without end, or made no progress for `limit` nanoseconds.
   */
  drive(work: Promise<void>, limit: Nanos): Promise<string | undefined>;
  /** An event as it is checked and stored: without the secrets that the backend knows. */
  redact?(event: Op): Op;
  /** What the backend itself observed. Call it after the last `drive`. */
  observed(): Observed;
  /** Ends everything. What a failed run leaves behind is worth keeping. */
  close(failed: boolean): Promise<void>;
  /** Sentences that go with the verdict. Call it after `close`. */
  remarks?(): readonly string[];
}

export interface Observed {
  /** Verdicts that need internal state: protocol invariants, equal replicas, durability. */
  readonly verdicts: readonly Verdict[];
  readonly nodeEnds: readonly NodeEnd[];
  readonly trace: readonly ClusterEvent[];
  readonly messages: readonly MessageRecord[];
  readonly files?: readonly FileOperation[];
  readonly reached: { readonly [site: string]: number };
  readonly coverage?: Coverage;
  readonly assertions?: AssertionLog;
  /** Events executed; 0 where that has no meaning. */
  readonly events: number;
  readonly traceHash: string;
}
