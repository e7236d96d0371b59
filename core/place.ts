/** A `Place` is a system on a backend: simulated, as processes, or in containers. */

import type { Verdict } from "./checker.ts";
import type { FileOperation } from "./cluster/call-site.ts";
import type { Coverage } from "./cluster/coverage.ts";
import type { Usage } from "./cluster/usage.ts";
import type { Clocks } from "./cluster/waits.ts";
import type { Ability, Cluster, ClusterEvent } from "./cluster.ts";
import type { Fault } from "./fault.ts";
import type { Nanos, NodeId, Op } from "./history/op.ts";
import type { ServiceNodes } from "./plan/services.ts";
import type { Plan } from "./plan.ts";
import type { Handicap } from "./result/hindered.ts";
import type { MessageRecord, NodeEnd, RunResult } from "./result.ts";
import type { AssertionLog } from "./runtime/assertions.ts";
import type { Runtime } from "./runtime/runtime.ts";
import type { Omissions } from "./scope.ts";

/** A backend, which boots clusters. */
export interface Place<Api> {
  readonly name: string;
  /** One sentence for `faultline list backends`. */
  readonly summary: string;
  /** Names of the systems it can run. */
  readonly systems: readonly string[];
  /**
   * Returns what the backend can do to a cluster of this plan. It throws UsageError if it cannot run the plan at all.
   */
  abilities(plan: Plan): ReadonlySet<Ability>;
  /**
   * Makes the trials that take too long for every plan, so that `abilities` knows what only a boot would show.
   *
   * @hidden
   */
  tryAbilities?(plan: Plan): void;
  /** Returns why this machine lacks an ability that the backend has elsewhere, and what would help. */
  lacks?(ability: Ability): string | undefined;
  /**
   * Returns the form that a fault takes on this backend, or the reason for which it is refused regardless of abilities.
   */
  adapt?(fault: Fault): Fault | string;
  /** Returns the plan's services, if the backend knows more about them than the system does. */
  services?(plan: Plan): readonly ServiceNodes[];
  /** The kinds of events that nodes report on this backend. Without it, faults may wait for any kind. */
  readonly events?: readonly string[];
  /**
   * Boots a cluster. `needs` has the abilities that the run's faults use, none by default; the backend may omit other
   * costly ones.
   */
  boot(plan: Plan, watch: Watching, needs?: ReadonlySet<Ability>): Promise<Stage<Api>>;
}

/** What to keep of the inside of a run beyond the history. */
export interface Watching {
  /** Every message between hosts, for the report's viewer. */
  readonly messages: boolean;
  /** With the messages: the file operations of guests, and the line behind each of both. It slows the run down. */
  readonly callSites?: boolean;
  /** A directory for what members leave behind, where they do: logs, and data if the run failed. Made if needed. */
  readonly remains?: string;
}

/** A booted cluster with its clock. */
export interface Stage<Api> {
  readonly cluster: Cluster<Api>;
  /** Time and randomness for the runner and its clients. */
  readonly runtime: Runtime;
  /** The time of the runtime's clock from which the trace and the history count. By default, it is the end of the boot. */
  readonly began?: Nanos;
  /**
   * Lets time pass until `work` has settled, and rejects if `work` does. It resolves to a reason if it gave up, because
   * the system stayed busy without end or made no progress for `limit` nanoseconds. Once `hurry` is aborted, the backend does
   * not wait long for anything after the work, such as a replica that is catching up.
   */
  drive(work: Promise<void>, limit: Nanos, hurry?: AbortSignal): Promise<string | undefined>;
  /** Removes the secrets that the backend knows from an event, before it is checked and stored. */
  redact?(event: Op): Op;
  /**
   * Gets each event of the history when it is recorded.
   *
   * @hidden
   */
  noteEvent?(event: Op): void;
  /**
   * Whether no connection reaches the node, on a backend that does not see its process.
   *
   * @hidden
   */
  isLost?(node: NodeId): boolean;
  /**
   * What the backend has seen so far of the clocks of the user's programs.
   *
   * @hidden
   */
  clocks?(): Clocks;
  /**
   * If the boot goes on within `drive`: how far it is, in a few words; undefined once it is over.
   *
   * @hidden
   */
  bootProgress?(): string | undefined;
  /**
   * Measures a real node. It resolves to undefined if the node is down, or cannot be measured.
   *
   * @hidden
   */
  usage?(node: NodeId): Promise<Usage | undefined>;
  /**
   * The part of `observed` that is cheap to get while the run goes on.
   *
   * @hidden
   */
  observedSoFar?(): Pick<Observed, "trace" | "nodeEnds" | "hindrance" | "handicap">;
  /** What the backend itself observed. Call it after the last `drive`. */
  observed(): Observed;
  /**
   * Opens the cluster to other programs of this machine. From then on, nothing more is written to the `remains`.
   *
   * @hidden
   */
  expose?(): Promise<Exposed>;
  /** Stops everything. If `failed`, the backend keeps what the nodes leave behind. */
  close(failed: boolean): Promise<void>;
  /**
   * Sentences for the reader of this one run, such as its endpoints. Call it after `close`. Campaigns do not show them, so
   * whatever the backend has skipped or altered belongs into the `omissions` that it has observed.
   */
  remarks?(): readonly string[];
}

/**
 * What a person needs to examine a cluster.
 *
 * @hidden
 */
export interface Exposed {
  /** The URL of each node that has a port. It stays the same through faults and restarts. */
  readonly urls: ReadonlyMap<NodeId, string>;
  /** A directory that is removed with the cluster, also after a SIGKILL. */
  readonly scratch: string;
  /** The directory that has NODE.log for each node. */
  readonly logs: string;
}

/** What a backend has observed inside the cluster. */
export interface Observed {
  /**
   * Set if this machine has kept the nodes from working, and says how.
   *
   * @hidden
   */
  readonly hindrance?: string | undefined;
  /**
   * Set if the backend has denied the nodes something that they may have needed.
   *
   * @hidden
   */
  readonly handicap?: Handicap | undefined;
  /** Verdicts that need internal state: protocol invariants, equal replicas, durability. */
  readonly verdicts: readonly Verdict[];
  readonly nodeEnds: readonly NodeEnd[];
  readonly trace: readonly ClusterEvent[];
  readonly messages: readonly MessageRecord[];
  readonly files?: readonly FileOperation[];
  readonly reached: { readonly [site: string]: number };
  readonly firstReached?: ReadonlyMap<string, Nanos>;
  readonly coverage?: Coverage;
  /** What the backend could not do or see, for the scope of the verdict. */
  readonly omissions?: Omissions | undefined;
  readonly assertions?: AssertionLog;
  /** The number of simulated events; 0 on a real backend. */
  readonly events: number;
  readonly traceHash: string;
  readonly platform?: RunResult["platform"];
}
