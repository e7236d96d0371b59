/** What the player of a script gets from the runner. */
import type { Cluster } from "../cluster.ts";
import type { Fault, FaultOptions, Unfinished } from "../fault.ts";
import type { Call, Nanos, NodeId, Op } from "../history/op.ts";
import type { Plan } from "../plan.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { Probe } from "../workload.ts";
import type { Functions } from "./functions.ts";
import type { Lookups } from "./lookups.ts";

export interface Scene {
  readonly plan: Plan;
  readonly cluster: Cluster<unknown>;
  readonly runtime: Runtime;
  /** The nodes that clients connect to, and that have roles. */
  readonly nodes: readonly NodeId[];
  readonly faults: readonly Fault[];
  /** The workload's single operations, with which conditions are tested. */
  readonly probes: readonly Probe[];
  readonly functions?: Functions | undefined;
  /** How long a condition is waited for. */
  readonly bound: Nanos;
  /** Whether the system says that any majority serves. */
  readonly servesByMajority: boolean;
  /** Whether the store may take the vote from a node that is away. Faultline knows that only of its built-in systems. */
  readonly mayDemote?: boolean;
  /** Whether its leader is known only from what it does. */
  readonly isLeaderInferred: boolean;
  readonly lookups: Lookups;
  /** The time of the history. */
  now(): Nanos;
  /** Makes a call by a new client, which needs no free thread. Resolves to the completion. */
  invokeAside(node: NodeId, call: Call): Promise<Op>;
  /** The visible effects so far of all spans of a fault that have had this number. */
  hitsOf(fault: string, span?: number): number;
  unfinishedOf(fault: string, span: number): Unfinished | undefined;
  /** Makes the runner ask its generator again. */
  wake(): void;
  /** Whether the history so far violates a guarantee. */
  isViolated(): boolean;
}

export type OptionsOf = (fault: Fault) => FaultOptions;
