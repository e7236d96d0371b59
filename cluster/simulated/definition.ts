/** The fields with which a system runs in the simulator: `node`, and as much of `simulation` as it needs. */

import type { Verdict } from "../../core/checker.ts";
import type { Abilities, ClusterEvent, DiskFault } from "../../core/cluster.ts";
import type { Coverage } from "../../core/coverage.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { MessageFields, MessageRecord } from "../../core/result.ts";
import type { Network, NodeRuntime, Runtime } from "../../core/runtime/runtime.ts";
import type { RunVerdict } from "../../core/runtime/world.ts";
import type { ClientContext } from "../../core/system.ts";
import type { CheckedLog } from "../real/log-patterns.ts";
import type { SystemOfServices } from "../services/definition.ts";
import type { Calm } from "./calm.ts";
import type { SimulatedDisk } from "./disk.ts";

export interface SimulatedSystem<Options = unknown> extends SystemOfServices<Options> {
  /**
   * One incarnation of a node: called at boot, and again after every kill. Only `runtime.disk` survives between two.
   * It may return a `NodeHandle`.
   */
  node?(runtime: NodeRuntime, context: NodeContext<Options>): unknown;
  readonly simulation?: SimulationSettings<Options>;
}

export interface NodeContext<Options = unknown> {
  readonly nodes: readonly NodeId[];
  /** All nodes but this one. */
  readonly peers: readonly NodeId[];
  readonly options: Options;
  readonly plan: Plan;
}

/** What a running node lets the simulator see. */
export interface NodeHandle {
  /** Whether it believes that it leads, or in which term. Faults aim at leaders by it. */
  leads?(): boolean | number | undefined;
}

export interface SimulationSettings<Options = unknown> {
  /** What nodes report by `runtime.trace`. With these, faults can be triggered by events. */
  readonly events?: readonly EventKind[];
  /**
   * How many nodes suffice to serve. With it, the recovery phase first heals that many, cuts them off from the others,
   * and demands progress of them alone.
   */
  quorum?(nodes: number, options: Options): number;
  /** A message in a few words, for the space-time diagram; undefined for the default. */
  describe?(message: unknown, protocol: string): string | undefined;
  /** A message as data, for the system's explainer and its `diagram`. Called only in runs that keep their messages. */
  fields?(message: unknown, protocol: string): MessageFields | undefined;
  /** Of guests that speak gRPC: their schema as a `FileDescriptorSet` in base64, for the names of fields in the diagram. */
  readonly protobuf?: string;
  /** Pairs requests with their responses in the diagram. */
  correlate?(message: unknown, protocol: string): Correlation | undefined;
  /** Whether a client's message costs the time of `processor.requestMs`; all do by default. */
  isRequest?(message: unknown): boolean;
  /** How many events a virtual second may take, for long, before the run counts as an event storm. */
  eventsPerSecond?(plan: Plan): number;
  /** Nodes use callbacks only, never promises: the simulator need not wait for those after each event. */
  readonly synchronous?: boolean;
  /** No message is changed after it was sent: it is passed by reference, unless the plan sets `network.codec`. */
  readonly immutableMessages?: boolean;
  /**
   * Called for each cluster before its nodes start: for observers, and for state that belongs to one run.
   * Also called for a cluster that never starts, to learn which hooks there are.
   */
  attach?(simulation: Simulation<Options>): SimulationHooks | undefined;
}

export interface EventKind {
  readonly name: string;
  readonly summary?: string;
  /** Happens with every operation: counted, but left out of the stored trace. */
  readonly frequent?: boolean;
}

/** An id has to be unique within a client's connection, or else among the requests of the node that asks. */
export type Correlation = { readonly request: string | number } | { readonly response: string | number };

/** One simulated cluster, as its system may see and operate it. */
export interface Simulation<Options = unknown> {
  readonly nodes: readonly NodeId[];
  readonly options: Options;
  readonly plan: Plan;
  /** Its clock has no skew. The `runtime` of every client of this cluster. */
  readonly runtime: Runtime;
  /** The network as clients see it. */
  readonly network: Network;
  /** Whether messages are kept for a report; otherwise notes are not worth their time. */
  readonly recording: boolean;
  /** While recording: the message that arrived or was lost last. */
  readonly lastMessage: MessageRecord | undefined;
  /** Where and since when no fault is in force: for observers that check progress. */
  readonly calm: Calm;
  state(node: NodeId): "running" | "paused" | "dead";
  /** What `node` returned for the newest incarnation, dead or alive. */
  handle(node: NodeId): unknown;
  disk(node: NodeId): Pick<SimulatedDisk, "durable" | "onDurable" | "wipe">;
  /** Whether its newest incarnation ended itself by `runtime.exit`. */
  hasExited(node: NodeId): boolean;
  isCut(from: NodeId, to: NodeId): boolean;
  /** Does nothing unless the node is dead. */
  start(node: NodeId): void;
  resume(node: NodeId): void;
  kill(node: NodeId): void;
  /** Calls `listener` within each `runtime.trace`, and for the simulator's own events. */
  onEvent(listener: (event: ClusterEvent) => void): void;
  /** Counts a coverage point. */
  reach(point: string): void;
  /** Adds an event to the stored trace, without any effect on the run. */
  note(event: ClusterEvent): void;
  /** Makes the run invalid. Only the first violation of each invariant is kept. */
  violation(invariant: string, explanation: string): void;
}

/** What a system does itself in one cluster. Each ability that it gives makes the faults that need it available. */
export interface SimulationHooks
  extends Pick<Abilities, "members" | "admin" | "maintenance" | "snapshots" | "logs" | "systemCalls"> {
  /** In place of the system's `node`, for nodes that need the state of the run. */
  node?(runtime: NodeRuntime, context: NodeContext): unknown;
  /** Whether a node was removed from the cluster: it is then not started. */
  isRemoved?(node: NodeId): boolean;
  /** In place of polling with the system's `ready`: resolves once the node serves, however long that takes. */
  ready?(node: NodeId): Promise<void>;
  /** Asked until the load begins: why the cluster is not worth waiting for any longer. */
  abandonBoot?(): string | undefined;
  /** In place of `quorum`: chooses the nodes that have to recover by themselves, and starts them. */
  startCore?(): readonly NodeId[];
  /** How long recovery may take where there is a quorum; 60 seconds by default. */
  readonly recoveryBound?: Nanos;
  /** What observers found, at the end of the run. Anomalies of a checker named `…invariants` count as internal. */
  verdicts?(): readonly Verdict[];
  /** In place of a kill, for the faults that ask a node to shut down. Resolves when it is dead. */
  stop?(node: NodeId): Promise<void>;
  /** A fault is about to be injected into the node's disk; undefined if its faults end. */
  onDiskFault?(node: NodeId, fault: DiskFault | undefined): void;
  /** For guests: lets time pass in place of the world's own loop. "stuck": a node's callback never returned. */
  run?(done: () => boolean, limit: Nanos): Promise<RunVerdict | "stuck">;
  /** For guests: what clients and probes get in place of the simulator's context. */
  context?(context: ClientContext): ClientContext;
  /** For guests: which blocks of their code have run. */
  coverage?(): Coverage;
  /** For guests: sentences that go with the verdict, or with the error if a node does not boot. */
  remarks?(): readonly string[];
  /** The last lines that a node has logged, for the error if it does not boot; undefined if it has no log. */
  bootLog?(node: NodeId): readonly string[] | undefined;
  /** What a pattern for fatal lines has found; undefined without one. All services' logs get one verdict. */
  checkedLogs?(): readonly CheckedLog[] | undefined;
  /** The run is over. */
  close?(): Promise<void>;
}
