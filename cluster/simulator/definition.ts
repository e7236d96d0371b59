/** The fields with which a system runs in the simulator: `node`, and as much of `simulation` as it needs. */

import type { Verdict } from "../../core/checker.ts";
import type { Coverage } from "../../core/cluster/coverage.ts";
import type { Abilities, ClusterEvent, DiskFault } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { MessageFields, MessageRecord, RunResult } from "../../core/result.ts";
import type { Network, NodeRuntime, Runtime } from "../../core/runtime/runtime.ts";
import type { Omissions } from "../../core/scope.ts";
import type { ClientContext, ServiceContext } from "../../core/system.ts";
import type { RaftProtocol } from "../../protocols/raft/declaration.ts";
import type { OpenPort } from "../services/boot.ts";
import type { SystemOfServices } from "../services/definition.ts";
import type { CheckedLog } from "../services/log-patterns.ts";
import type { Calm } from "./calm.ts";
import type { SimulatedDisk } from "./files/disk.ts";
import type { RunVerdict } from "./world/world.ts";

/** The fields of a system whose nodes are written for the simulator. */
export interface SimulatedSystem<Options = unknown> extends SystemOfServices<Options> {
  /** The nodes that must be up and connected for the system to serve; "all" by default. Recovery is checked with these. */
  readonly quorum?: "all" | "majority";
  /**
   * Starts one incarnation of a node: at boot, and again after every kill. Only `runtime.disk` survives a kill. It may
   * return a {@link NodeHandle}.
   */
  node?(runtime: NodeRuntime, context: NodeContext<Options>): unknown;
  readonly simulation?: SimulationSettings<Options>;
  /**
   * Declares that the nodes speak Raft, in JSON or gRPC. The simulator then checks its rules on their messages, and
   * knows the elections. `quorum` becomes "majority" by default.
   */
  readonly protocol?: "raft" | RaftProtocol;
}

/** What a simulated node knows of its cluster. */
export interface NodeContext<Options = unknown> {
  readonly nodes: readonly NodeId[];
  /** All nodes but this one. */
  readonly peers: readonly NodeId[];
  readonly options: Options;
  readonly plan: Plan;
}

/** What a running node lets the simulator see. */
export interface NodeHandle {
  /** Returns whether the node believes that it is the leader, or its term as leader. Faults use it to find leaders. */
  leads?(): boolean | number | undefined;
}

/** Optional facts about a simulated system, which enable faults and improve reports. */
export interface SimulationSettings<Options = unknown> {
  /** The events that nodes report with `runtime.trace`. Faults can be triggered by them. */
  readonly events?: readonly EventKind[];
  /**
   * How many nodes suffice to serve. With it, the recovery phase first heals that many, cuts them off from the others,
   * and demands progress of them alone.
   */
  quorum?(nodes: number, options: Options): number;
  /** Describes a message in a few words for the report's viewer, or returns undefined for the default. */
  describe?(message: unknown, protocol: string): string | undefined;
  /** A message as data, for the system's explainer and its `diagram`. Called only in runs that keep their messages. */
  fields?(message: unknown, protocol: string): MessageFields | undefined;
  /**
   * The schema of guests that speak gRPC, as a `FileDescriptorSet` in base64. The diagram takes the names of fields
   * from it.
   */
  readonly protobuf?: string;
  /** Pairs requests with their responses in the diagram. */
  correlate?(message: unknown, protocol: string): Correlation | undefined;
  /** Whether a client's message costs the time of `processor.requestMs`; all do by default. */
  isRequest?(message: unknown): boolean;
  /** Returns the sustained number of events per virtual second above which the run counts as an event storm. */
  eventsPerSecond?(plan: Plan): number;
  /** True if nodes use only callbacks and no promises. The simulator then need not drain promises after each event. */
  readonly synchronous?: boolean;
  /**
   * True if no message is changed after it was sent. Messages are then passed by reference, unless the plan sets
   * `network.codec`.
   */
  readonly immutableMessages?: boolean;
  /**
   * Sets up observers and the state of one run, before the nodes start. It is also called for a cluster that never
   * starts, to learn which hooks there are.
   */
  attach?(simulation: Simulation<Options>): SimulationHooks | undefined;
}

/** A kind of event that nodes report with `runtime.trace`. */
export interface EventKind {
  readonly name: string;
  readonly summary?: string;
  /** True for an event that occurs with every operation. It is counted, but left out of the stored trace. */
  readonly frequent?: boolean;
}

/**
 * Marks a message as a request or a response. The id must be unique within a client's connection, or else among the
 * requests of the sending node.
 */
export type Correlation = { readonly request: string | number } | { readonly response: string | number };

/** One simulated cluster, which its system can observe and control. */
export interface Simulation<Options = unknown> {
  readonly nodes: readonly NodeId[];
  readonly options: Options;
  readonly plan: Plan;
  /** The runtime of all clients of this cluster. Its clock has no skew. */
  readonly runtime: Runtime;
  /** The network as clients see it. */
  readonly network: Network;
  /** Whether messages are kept for a report. If not, calls of `note` can be skipped. */
  readonly recording: boolean;
  /** The message that most recently arrived or was lost, if messages are recorded. */
  readonly lastMessage: MessageRecord | undefined;
  /** Which parts of the cluster are free of faults, and since when, for observers that check progress. */
  readonly calm: Calm;
  state(node: NodeId): "running" | "paused" | "dead";
  /** What `node` returned for the newest incarnation, dead or alive. */
  handle(node: NodeId): unknown;
  disk(node: NodeId): Pick<SimulatedDisk, "durable" | "onDurable" | "wipe">;
  /** Whether its newest incarnation ended itself by `runtime.exit`. */
  hasExited(node: NodeId): boolean;
  isCut(from: NodeId, to: NodeId): boolean;
  /** Starts the node if it is dead. */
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

/**
 * What a system does itself in one simulated cluster. Each ability that it provides enables the faults that need it.
 */
export interface SimulationHooks
  extends Pick<Abilities, "members" | "admin" | "maintenance" | "snapshots" | "logs" | "systemCalls"> {
  /** Replaces the system's `node`, for nodes that need the state of the run. */
  node?(runtime: NodeRuntime, context: NodeContext): unknown;
  /** Returns whether a node was removed from the cluster, in which case it is not started. */
  isRemoved?(node: NodeId): boolean;
  /** Replaces polling with the system's `ready`. It resolves once the node serves, however long that takes. */
  ready?(node: NodeId): Promise<void>;
  /** Is polled until the load begins. It returns a reason to stop waiting for the cluster, if there is one. */
  abandonBoot?(): string | undefined;
  /** Replaces `quorum`: it chooses the nodes that have to recover by themselves, and starts them. */
  startCore?(): readonly NodeId[];
  /** How long recovery may take where there is a quorum; 60 seconds by default. */
  readonly recoveryBound?: Nanos;
  /** Returns what observers found, at the end of the run. Anomalies of a checker named `…invariants` count as internal. */
  verdicts?(): readonly Verdict[];
  /** Shuts a node down, and resolves when it is dead. Without this hook a stop is a kill, and the verdict says so. */
  stop?(node: NodeId): Promise<void>;
  /** Is called before a fault is injected into the node's disk, and with undefined when its faults end. */
  onDiskFault?(node: NodeId, fault: DiskFault | undefined): void;
  /** Returns the paths of the files that a node is given, such as its configuration. Faults do not damage them. */
  givenFiles?(node: NodeId): readonly string[];
  /** Returns the keys that a node holds now, one line of JSON each, once it has loaded them. `replay --exec` has them in `keys.jsonl`. */
  listKeys?(node: NodeId): string | undefined;
  /** Replaces the simulator's event loop, for guests. It resolves to "stuck" if a node's callback never returned. */
  run?(done: () => boolean, limit: Nanos): Promise<RunVerdict | "stuck">;
  /** Returns the context that clients and probes get instead of the simulator's. */
  context?(context: ClientContext): ClientContext;
  /** Returns which blocks of the guests' code have run. */
  coverage?(): Coverage;
  /** For guests: sentences that go with the verdict, or with the error if a node does not boot. */
  remarks?(): readonly string[];
  /** What the simulation left out, for the scope of the verdict. */
  omissions?(): Omissions;
  /** The last lines that a node has logged, for the error if it does not boot; undefined if it has no log. */
  bootLog?(node: NodeId): readonly string[] | undefined;
  /**
   * Sentences that follow that log in the error.
   *
   * @hidden
   */
  bootNotes?(node: NodeId): readonly string[];
  /**
   * When any node last logged a line.
   *
   * @hidden
   */
  loggedAt?(): Nanos;
  /**
   * Undefined for a node that does not run, or has no sockets.
   *
   * @hidden
   */
  openPorts?(node: NodeId): readonly OpenPort[] | undefined;
  /**
   * Returns what the pattern for fatal log lines has found, or undefined if there is no pattern. The logs of all
   * services get one verdict.
   */
  checkedLogs?(): readonly CheckedLog[] | undefined;
  /**
   * The events of guests, which their logs and clients report.
   *
   * @hidden
   */
  readonly events?: Abilities["events"];
  /**
   * For programs: holds single threads.
   *
   * @hidden
   */
  readonly stalls?: Abilities["stalls"];
  /**
   * For programs: whether the recovery starts the node again if it has exited, because no operator does so.
   *
   * @hidden
   */
  isRevived?(node: NodeId): boolean;
  /** For programs: returns their administration, given the simulator's abilities and the contexts of probes. */
  operate?(
    can: Abilities,
    contextOf: (node: NodeId) => ServiceContext,
    seenLeaders?: () => readonly NodeId[],
  ): {
    /** They are added to the simulator's, or replace them. */
    readonly can: Abilities;
    canIn(service: string): Abilities;
    /** Is called before each probe of a node's readiness. */
    help(node: NodeId): Promise<void>;
    /** Is called after the final reads, while the nodes still run. */
    finish(): Promise<void>;
  };
  /** For Linux programs: returns what they ran on. */
  platform?(): RunResult["platform"];
  /**
   * Returns whether a node runs Linux programs, whose requests cost far more than those of other nodes.
   *
   * @hidden
   */
  isLinux?(node: NodeId): boolean;
  /**
   * For servers in lock-step: returns the path under which the node's directory can be read.
   *
   * @hidden
   */
  directory?(node: NodeId): string | undefined;
  /** Is called when the run is over. */
  close?(): Promise<void>;
}
