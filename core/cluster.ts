/** A cluster under test: its nodes, how to connect to one, and which faults can be injected. */

import type { Traffic } from "./cluster/traffic/traffic.ts";
import type { Json, Nanos, NodeId, Process } from "./history/op.ts";
import type { Regions } from "./plan/regions.ts";
import type { ServiceNodes } from "./plan/services.ts";
import type { Tally } from "./result/livelock/tally.ts";
import type { Stalls } from "./runtime/stalls.ts";
import type { ServiceContext } from "./system.ts";

/** The running nodes of a system, as workloads and faults see them. */
export interface Cluster<Api> {
  readonly nodes: readonly NodeId[];
  /** The system's services; undefined for a system that names none. */
  readonly services?: readonly ServiceNodes[] | undefined;
  /** The nodes that clients connect to; all if left out. */
  readonly entry?: readonly NodeId[];
  /**
   * Opens a new connection to exactly one node, without failover or retry. `process` names its user, for backends that
   * can trace requests.
   */
  api(node: NodeId, process?: Process, servedBy?: (node: NodeId) => void): Api;
  /** Resolves to the nodes that believe they are the leader, newest term first; empty if none is known. */
  leaders(): Promise<readonly NodeId[]>;
  readonly can: Abilities;
  /** Returns what can be done to one service beyond `can`: its administration, which knows only its nodes. */
  canIn?(service: string): Abilities;
  /** Resolves when a client could write through every one of `nodes`; keeps trying as long as it takes. */
  ready(nodes: readonly NodeId[]): Promise<void>;
  /** The error of the last attempt that `ready` made on the node, if that attempt failed. */
  whyUnready?(node: NodeId): string | undefined;
  stop(): Promise<void>;
  /**
   * The leader, for display alone. Unlike `leaders`, it does not retry, and leaves nothing in the trace or the verdict.
   *
   * @hidden
   */
  apparentLeader?(): Promise<NodeId | undefined>;
  /**
   * What `leaders` falls back on if no node says that it leads, how often it has waited for an election, and whether it
   * has never found a leader.
   *
   * @hidden
   */
  readonly search?: {
    inferred: () => readonly NodeId[];
    readonly vacancies?: number;
    readonly isInVain?: boolean;
  };
  /**
   * Returns the end of a node's log, if it has one.
   *
   * @hidden
   */
  logOf?(node: NodeId): readonly string[] | undefined;
  /**
   * Calls `listener` with each message between hosts, where the backend sees them.
   *
   * @hidden
   */
  onMessage?(listener: (delivery: Delivery) => void): void;
  /**
   * What the nodes have logged, called and sent so far, as far as the backend sees it.
   *
   * @hidden
   */
  readonly tally?: Tally;
}

/**
 * A message between two hosts, of which one may be that of the clients.
 *
 * @hidden
 */
export interface Delivery {
  readonly from: string;
  readonly to: string;
  readonly message: unknown;
  /** The same for all messages of one connection; undefined for a datagram. */
  readonly connection: object | undefined;
  readonly sentAt: Nanos;
  /** Undefined if it was dropped. */
  readonly deliveredAt: Nanos | undefined;
}

/** What can be done to a cluster. A fault whose ability is missing is not offered. */
export interface Abilities {
  readonly processes?: Processes;
  readonly power?: Power;
  readonly links?: Links;
  /** True if links can also delay, duplicate, reorder and corrupt packets. */
  readonly packets?: true;
  /** True if links can refuse connections, and hit single requests and replies. */
  readonly connections?: true;
  readonly traffic?: Traffic;
  /** The plan's regions, if it has any. `links` then also takes {@link CLIENTS} as one end of a pair. */
  readonly regions?: Regions;
  readonly clients?: Clients;
  readonly clocks?: Clocks;
  readonly cpus?: Cpus;
  readonly disks?: Disks;
  readonly members?: Members;
  /** The parts of `members` that a store may have by themselves. A cluster with `members` needs neither. */
  readonly memberChanges?: MemberChanges;
  readonly transfers?: Transfers;
  readonly admin?: Admin;
  readonly quotas?: Quotas;
  readonly upgrades?: Upgrades;
  readonly maintenance?: Maintenance;
  readonly snapshots?: Snapshots;
  readonly logs?: Logs;
  readonly keys?: StoredKeys;
  readonly backups?: Backups;
  readonly events?: Events;
  readonly systemCalls?: SystemCalls;
  /** Reports messages, syncs and new log lines, as far as the backend sees them. */
  readonly activity?: SystemCalls;
  /** @hidden */
  readonly stalls?: Stalls;
  readonly recovery?: Recovery;
  readonly commands?: Commands;
  /** @hidden */
  readonly requests?: NodeRequests;
}
export type Ability = keyof Abilities;

/** What a fault's `start` or `resume` resolves to while another fault keeps the node down or paused. */
export const LEFT_TO_ANOTHER_FAULT = "left to another fault";

/**
 * Controls the processes of nodes. Each method resolves to evidence of what it did, such as process ids or lost bytes.
 * If several faults have halted a node, the node runs again when the last of them calls `start` or `resume`.
 */
export interface Processes {
  /** Ends the process at once; what it wrote stays in the page cache. */
  kill(node: NodeId): Promise<Json>;
  /** Asks the process to shut down. */
  stop(node: NodeId): Promise<Json>;
  /** Starts a dead node from its disk; does nothing to a live one. */
  start(node: NodeId): Promise<Json>;
  /**
   * Resolves when a node runs again, for a backend whose `start` only lets somebody else start it.
   *
   * @hidden
   */
  untilStarted?(node: NodeId): Promise<void>;
  /**
   * True if it takes long to halt a node. A fault then makes the calls for all its victims at once, since the last victim
   * would otherwise have time to save what the first has lost.
   *
   * @hidden
   */
  readonly haltsTogether?: boolean;
  /** Pauses and resumes the process; its clocks keep running. */
  pause(node: NodeId): Promise<Json>;
  resume(node: NodeId): Promise<Json>;
  state(node: NodeId): "running" | "paused" | "dead";
}

/** Faults that the user has given a command for. */
export interface Commands {
  /** Runs the fault's command, for one node or for none. It rejects if the fault could not be injected. */
  inject(fault: string, node?: NodeId): Promise<Json>;
  /** Heals the fault if it is active. */
  heal(fault: string, node?: NodeId): Promise<Json>;
  /**
   * Begins to look for an effect of the commands with these names. It resolves when the commands may run.
   *
   * @hidden
   */
  observe?(commands: readonly string[]): Promise<NodeObserver>;
}

/**
 * Looks at the nodes during one injection by commands.
 *
 * @hidden
 */
export interface NodeObserver {
  /** Says that the user's command that confirms the fault has succeeded. */
  readonly proof: string | undefined;
  /** True if that command has failed. */
  readonly isDenied: boolean;
  /** The start has completed. Only the stalls of the `victims` matter. The start should have ended the processes of `ended`. */
  begin(victims: readonly NodeId[], ended: readonly NodeId[]): void;
  /**
   * The connections that have broken although no other command explains that. `after` is the time since the start
   * completed. A break `isPrompt` if the fault has just tried to end the process of that node.
   */
  breaks(): readonly { readonly node: NodeId; readonly after: Nanos; readonly isPrompt: boolean }[];
  /** How each victim has stood still throughout the second half of the fault. */
  stalls(): ReadonlyMap<NodeId, "silent" | "refusing" | "unready">;
  /** Takes a last look before the heal. It sends readiness probes only to the nodes that are `probed`. */
  conclude(probed: readonly NodeId[]): Promise<void>;
  close(): void;
}

/**
 * Calls a function of the system's definition for one node.
 *
 * @hidden
 */
export interface NodeRequests {
  /** `timeout` is that of the function's context. It rejects if the function has not settled long after that time. */
  send(
    node: NodeId,
    request: (context: ServiceContext) => Promise<unknown>,
    timeout: Nanos,
  ): Promise<unknown>;
}

export interface Power {
  /** Cuts the power: unsynced writes are lost, and peers are not notified. {@link Processes} starts the node again. */
  off(node: NodeId): Promise<Json>;
}

/** The faults of the traffic from one node to another. Probabilities in [0, 1]. */
export interface LinkFault {
  readonly cut?: boolean;
  /** If true, the data of streams is held back, and released in order on heal. */
  readonly hold?: boolean;
  readonly delay?: Nanos;
  readonly jitter?: Nanos;
  readonly loss?: number;
  readonly duplicate?: number;
  readonly reorder?: number;
  /** The maximum number of messages per second. */
  readonly rate?: number;
  /** The maximum number of bytes per second, which all connections share. It needs the ability `packets`. */
  readonly bandwidth?: number;
  /** Probability that a message arrives altered; a stream then breaks. */
  readonly corrupt?: number;
  /** If true, new connections are refused. It needs the ability `connections`. */
  readonly refuse?: boolean;
  /** Loses or delays single requests or replies of streams. It needs the ability `connections`. */
  readonly aim?: Aim;
}

/**
 * A turn is the first write to a connection after the writer has received something, in any protocol: a request if the
 * writer opened the connection, and otherwise a reply.
 */
export type Turn = "request" | "reply";

/** Selects the requests or replies that a {@link LinkFault} hits. */
export interface Aim {
  readonly at: Turn;
  /** Which ones are hit, counted from 1 over all links of the fault; all by default. */
  readonly nth?: readonly number[] | undefined;
  /**
   * How late the message arrives, unless the fault is healed first. Without a delay it is lost, and both ends see a
   * reset.
   */
  readonly delay?: Nanos | undefined;
}

/** Injects faults into the network. */
export interface Links {
  /** True if only the connections of clients can be delayed and reset: pairs with {@link CLIENTS} as one end. */
  readonly onlyClients?: boolean;
  /** Injects a fault into each directed pair. Several faults on one pair combine. */
  inject(pairs: readonly (readonly [from: NodeId, to: NodeId])[], fault: LinkFault): Promise<LinkHandle>;
  /** Breaks the open connections between two nodes once, with a reset. */
  reset(a: NodeId, b: NodeId): Promise<Json>;
  /** Breaks the connections of all clients of a node once. */
  resetClients(node: NodeId): Promise<Json>;
  /**
   * The nodes among `others` with which `node` has a connection, or has just had one. The node to which it has sent
   * last comes first.
   *
   * @hidden
   */
  peersOf?(node: NodeId, others: readonly NodeId[]): Promise<readonly NodeId[]>;
}
export interface LinkHandle {
  /**
   * The counts of `heal` so far, if the backend can read them at once.
   *
   * @hidden
   */
  effects?(): { readonly [effect: string]: number };
  /** Heals the fault, and returns how many messages it dropped, delayed, duplicated and so on. */
  heal(): Promise<{ readonly [effect: string]: number }>;
}

export interface Clients {
  /** Holds back what a node sends to its clients, as if they did not read. The data arrives in order on heal. */
  stall(node: NodeId): Promise<LinkHandle>;
}

/** What `jump` and `drift` return for a node that is not known to read the new time. */
export const UNMOVED = "was not moved";

export interface Clocks {
  /** Moves the wall clock once. */
  jump(node: NodeId, by: Nanos): Promise<Json>;
  /** Lets the monotonic and the wall clock run at `rate` times true time. */
  drift(node: NodeId, rate: number): Promise<Json>;
  /** Resets the clocks to true time and rate 1. If a fault calls this, what other faults have done to the clocks stays. */
  reset(node: NodeId): Promise<Json>;
  /** Returns the wall clock minus true time. */
  offset(node: NodeId): Promise<Nanos>;
}

/** Limits the CPU time of nodes. */
export interface Cpus {
  /**
   * Leaves a node this share of one core, also after a restart. The lowest of several limits applies. The handle counts
   * how often the node was `throttled`.
   */
  limit(node: NodeId, share: number): Promise<LinkHandle>;
  /**
   * The share that the node's kernel enforced when a limit was last applied, if the backend has read that share back. A
   * container runtime may round the share that it is given.
   */
  enforced?(node: NodeId): number | undefined;
}

export type DiskFault =
  /** Delays each request that waits for the device, or each with the `probability`. */
  | { readonly kind: "slow"; readonly latency: Nanos; readonly probability?: number }
  | { readonly kind: "error"; readonly probability: number }
  | { readonly kind: "full" }
  /** A sync fails once, and the next one succeeds without having written ("fsyncgate"). */
  | { readonly kind: "sync-error" }
  /** Syncs report success and do nothing: a lying disk. */
  | { readonly kind: "lying-sync" }
  /** Flips bits of durable bytes in files whose path contains `file`. */
  | { readonly kind: "bit-flip"; readonly file: string; readonly bits: number }
  | { readonly kind: "truncate"; readonly file: string; readonly bytes: number }
  /**
   * Writes the page cache back, and then flips `bits` in, or cuts `bytes` off, one file whose path contains `file`. The
   * files at the paths `spared` are no data. It resolves to the `file` and the `hits`.
   */
  | {
      readonly kind: "damage";
      readonly file: string;
      readonly bits?: number;
      readonly bytes?: number;
      readonly spared?: readonly string[];
    }
  /** Undoes each "damage" that has not been overwritten since. It resolves to the `hits`. */
  | { readonly kind: "repair" }
  /** Gives a dead node an empty disk. */
  | { readonly kind: "loss" };

export interface Disks {
  /** Injects a fault into the node's disk. */
  inject(node: NodeId, fault: DiskFault): Promise<Json>;
  /**
   * The counts of `heal` so far, if the backend can read them at once.
   *
   * @hidden
   */
  effects?(node: NodeId, only?: readonly DiskFault[]): { readonly [effect: string]: number };
  /**
   * Undoes what can be undone; returns counts of what was hit. With `only`, other faults stay in force and keep their
   * counts. Faultline passes `only` for a fault that calls this method.
   */
  heal(node: NodeId, only?: readonly DiskFault[]): Promise<{ readonly [effect: string]: number }>;
}

/** Changes the membership of a consensus group. With `on`, only that node gets the request. */
export interface Members {
  /** Returns the voters and learners that the cluster has agreed on. */
  list(): Promise<{ readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] }>;
  /**
   * Makes a node a voter, with an empty disk if it was not one, and as a learner first if asked; does nothing to one
   * that is a voter. Rejects if the cluster does not agree in time, and can be tried again. A result with `hasJoined: true`
   * says that the node was no voter, even if `remove` has rejected.
   */
  add(node: NodeId, learner: boolean, on?: NodeId): Promise<Json>;
  /** Removes the node from the cluster and wipes its disk. */
  remove(node: NodeId, on?: NodeId): Promise<Json>;
  transferLeader(to: NodeId, on?: NodeId): Promise<Json>;
}
/** Removes or adds members, which may keep their disks. */
export type MemberChanges = Partial<Pick<Members, "list" | "add" | "remove">>;
/** Hands the leadership to another member. */
export type Transfers = Pick<Members, "transferLeader">;

export interface Admin {
  /**
   * Discards the store's old revisions, up to the current revision minus `keep`. If `isShared` is true, an unrelated
   * write first raises the current revision, as if another application used the same store.
   */
  compact(keep: number, isShared?: boolean): Promise<Json>;
}

export interface Quotas {
  /** Restarts a node with a quota that leaves it about `room` bytes for more data. */
  limit(node: NodeId, room: number): Promise<Json>;
  /**
   * Restarts the limited nodes with their usual quota, except those that are `kept`, and clears alarms once no node is
   * limited. Resolves to whether a quota was exceeded.
   */
  lift(kept?: readonly NodeId[]): Promise<boolean>;
}

export interface Upgrades {
  /** The nodes that do not run the new version from the start. */
  readonly nodes: readonly NodeId[];
  /** True if the plan also asks for a downgrade. */
  readonly rollback: boolean;
  /** True if no node can be downgraded once all are upgraded. */
  readonly isFinal: boolean;
  /** Stops a node, and starts it on its data as that version. */
  replace(node: NodeId, version: "new" | "old"): Promise<{ readonly from: string; readonly to: string }>;
  /**
   * Resolves to the version that the node reports, if the system can ask for that. It rejects unless the node serves.
   */
  probe(node: NodeId): Promise<string | undefined>;
}

export interface Maintenance {
  /** Defragments the node's store, which blocks its requests. */
  defragment(node: NodeId): Promise<Json>;
}

export interface Snapshots {
  /** Makes the node take a snapshot, and discard the log entries that the snapshot covers. */
  take(node: NodeId): Promise<Json>;
}

export interface Logs {
  /**
   * Returns how far a node is behind its leader's log. It rejects if there is no leader, or one of the two does not
   * respond.
   */
  lag(node: NodeId): Promise<Lag>;
}
/** How many log entries a node lacks. */
export type Lag = {
  readonly entries: number;
  /** How many of them the leader has already compacted. With any, the node needs a snapshot. */
  readonly dropped: number;
};

/** Reads a store that other services depend on. */
export interface StoredKeys {
  list(): Promise<readonly StoredKey[]>;
}
/** A key of a store. */
export interface StoredKey {
  readonly key: string;
  /** How long its lease lasts unless it is renewed; undefined if it has none. */
  readonly ttlSeconds?: number | undefined;
  /** True if its lease has run out, and the store has yet to delete it. */
  readonly isOverdue?: boolean | undefined;
}

export interface Backups {
  /**
   * Saves the cluster's state, stops every node, and starts a new cluster from the backup, which has all acknowledged
   * writes. If the cluster has no leader throughout, it restarts the stopped nodes and rejects.
   */
  restore(): Promise<Json>;
  /** Like `restore`, but the cluster goes on serving for `age` after the backup, and loses the writes of that time. */
  rollBack?(age: Nanos): Promise<Json>;
}

/** An internal event of a node. The simulator sees all of them, and a real backend those in the logs. */
export interface ClusterEvent {
  readonly time: Nanos;
  readonly node: NodeId;
  readonly kind: string;
  readonly detail: { readonly [field: string]: Json };
}
export interface Events {
  /** The kinds that the system declares. */
  readonly kinds?: readonly string[];
  /** Calls `listener` for each event of these kinds from now on; the function returned ends it. */
  subscribe(kinds: readonly string[], listener: (event: ClusterEvent) => void): () => void;
}

/** A system call that has changed something outside its process: "write" of a file, "send" to a peer. */
export interface SystemCall {
  readonly node: NodeId;
  readonly name: string;
  readonly target: string;
}
export interface SystemCalls {
  /**
   * Calls `listener` right after each such call, while the program waits: a kill by the listener comes before the next
   * one. The function returned ends it.
   */
  subscribe(listener: (call: SystemCall) => void): () => void;
}

/**
 * Checks liveness after the faults, as TigerBeetle's VOPR does. A core, which is a quorum of nodes, is started,
 * connected with itself and the clients, and cut off from all other nodes, whose faults remain. Without the cut, a
 * partly reachable leader outside could stall the core, which Raft does not rule out.
 */
export interface Recovery {
  healCore(): Promise<{ readonly core: readonly NodeId[] }>;
  /** Ends the isolation of the core. */
  releaseCore(): Promise<void>;
  /** How long a core may take until it serves writes again. */
  readonly bound: Nanos;
  /**
   * How long each step of the recovery may take in a run that has already failed. It is set where waiting costs real
   * time.
   */
  readonly patience?: Nanos;
  /** Whether a node has crashed, which makes the run invalid whatever follows. */
  hasCrashed?(): boolean;
}
