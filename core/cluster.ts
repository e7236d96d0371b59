/** A cluster under test: its nodes, how to connect to one, and which faults can be injected. */

import type { Json, Nanos, NodeId, Process } from "./history/op.ts";
import type { Regions } from "./regions.ts";
import type { ServiceNodes } from "./services.ts";

export interface Cluster<Api> {
  readonly nodes: readonly NodeId[];
  /** Left out for a system that names no services. */
  readonly services?: readonly ServiceNodes[] | undefined;
  /** The nodes that clients connect to; all if left out. */
  readonly entry?: readonly NodeId[];
  /**
   * Opens a connection of its own to exactly one node: no failover, no retry. `process` says whose it is, for places
   * that can follow what becomes of a request.
   */
  api(node: NodeId, process?: Process, servedBy?: (node: NodeId) => void): Api;
  /** Members that believe to lead, newest term first; empty if none is known. */
  leaders(): Promise<readonly NodeId[]>;
  readonly can: Abilities;
  /** Resolves when a client could write through every one of `nodes`; keeps trying as long as it takes. */
  ready(nodes: readonly NodeId[]): Promise<void>;
  stop(): Promise<void>;
}

/** What can be done to a cluster. A fault whose ability is missing is not offered. */
export interface Abilities {
  readonly processes?: Processes;
  readonly power?: Power;
  readonly links?: Links;
  /** Links that do more than lose what they carry: delay, double, reorder, alter it. */
  readonly packets?: true;
  /** Links that tell connections apart: they refuse them, and aim at their requests and replies. */
  readonly connections?: true;
  /** Only if the plan has regions. `links` then also take `CLIENTS` as one end of a pair. */
  readonly regions?: Regions;
  readonly clients?: Clients;
  readonly clocks?: Clocks;
  readonly disks?: Disks;
  readonly members?: Members;
  readonly admin?: Admin;
  readonly quotas?: Quotas;
  readonly upgrades?: Upgrades;
  readonly maintenance?: Maintenance;
  readonly snapshots?: Snapshots;
  readonly logs?: Logs;
  readonly backups?: Backups;
  readonly events?: Events;
  readonly systemCalls?: SystemCalls;
  /** Messages, syncs and new lines of logs, as far as the backend sees them: core/activity.ts. */
  readonly activity?: SystemCalls;
  readonly recovery?: Recovery;
  readonly commands?: Commands;
}
export type Ability = keyof Abilities;

/** Every action says what it did, as evidence: pids before and after, bytes lost, … */
export interface Processes {
  /** Ends the process at once; what it wrote stays in the page cache. */
  kill(node: NodeId): Promise<Json>;
  /** Asks it to end. */
  stop(node: NodeId): Promise<Json>;
  /** Starts a dead node from its disk; does nothing to a live one. */
  start(node: NodeId): Promise<Json>;
  /** Pauses and resumes the process; its clocks keep running. */
  pause(node: NodeId): Promise<Json>;
  resume(node: NodeId): Promise<Json>;
  state(node: NodeId): "running" | "paused" | "dead";
}

/** Faults that the user has given a command for. */
export interface Commands {
  /** Runs it for one node, or for none. Rejects with NotInjectedError. */
  inject(fault: string, node?: NodeId): Promise<Json>;
  /** Does nothing unless it is in force. */
  heal(fault: string, node?: NodeId): Promise<Json>;
}

export interface Power {
  /** Takes the power away: unsynced writes are lost, peers get no goodbye. `Processes` starts the node again. */
  off(node: NodeId): Promise<Json>;
}

/** The faults of the traffic from one node to another. Probabilities in [0, 1]. */
export interface LinkFault {
  readonly cut?: boolean;
  /** Streams: held back and released in order on heal. */
  readonly hold?: boolean;
  readonly delay?: Nanos;
  readonly jitter?: Nanos;
  readonly loss?: number;
  readonly duplicate?: number;
  readonly reorder?: number;
  /** Messages per second at most. */
  readonly rate?: number;
  /** Probability that a message arrives altered; a stream then breaks. */
  readonly corrupt?: number;
  /** Streams: new connections are refused. Needs the ability `connections`. */
  readonly refuse?: boolean;
  /** Streams: single requests or replies are lost or late. Needs the ability `connections`. */
  readonly aim?: Aim;
}

/**
 * A turn is the first write to a connection after the writer has received something, in any protocol: a request if the
 * writer opened the connection, and otherwise a reply.
 */
export type Turn = "request" | "reply";

export interface Aim {
  readonly at: Turn;
  /** Which ones, counted from 1 over all links of the fault; every one if left out. */
  readonly nth?: readonly number[] | undefined;
  /** How late it arrives, unless the fault is healed first. If left out, it is lost and both ends see a reset. */
  readonly delay?: Nanos | undefined;
}

export interface Links {
  /** Only the connections of clients can be delayed and reset: pairs with `CLIENTS` as one end. */
  readonly onlyClients?: boolean;
  /**
   * Injects a fault into each directed pair. Several faults on one pair combine. Every built-in backend has this
   * method, and `linksOf(cluster).inject` works with any backend.
   */
  inject?(pairs: readonly (readonly [from: NodeId, to: NodeId])[], fault: LinkFault): Promise<LinkHandle>;
  /** @deprecated Call `linksOf(cluster).inject`. A backend still implements this method. */
  spoil(pairs: readonly (readonly [from: NodeId, to: NodeId])[], fault: LinkFault): Promise<LinkHandle>;
  /** Breaks the open connections between two nodes once, with a reset. */
  reset(a: NodeId, b: NodeId): Promise<Json>;
  /** Breaks the connections of all clients of a node once. */
  resetClients(node: NodeId): Promise<Json>;
}
export interface LinkHandle {
  /** Undoes it; returns what it did: messages dropped, delayed, duplicated, … */
  heal(): Promise<{ readonly [effect: string]: number }>;
}

export interface Clients {
  /** Holds back what a node sends to its clients, as if they did not read; it arrives in order when that is healed. */
  stall(node: NodeId): Promise<LinkHandle>;
}

export interface Clocks {
  /** Moves the wall clock once. */
  jump(node: NodeId, by: Nanos): Promise<Json>;
  /** Lets the monotonic and the wall clock run at `rate` of true time (1 is right). */
  drift(node: NodeId, rate: number): Promise<Json>;
  /** Back to true time and rate 1. */
  reset(node: NodeId): Promise<Json>;
  /** Wall clock minus true time. */
  offset(node: NodeId): Promise<Nanos>;
}

export type DiskFault =
  | { readonly kind: "slow"; readonly latency: Nanos }
  | { readonly kind: "error"; readonly probability: number }
  | { readonly kind: "full" }
  /** A sync fails once, and the next one succeeds without having written ("fsyncgate"). */
  | { readonly kind: "sync-error" }
  /** Syncs report success and do nothing: a lying disk. */
  | { readonly kind: "lying-sync" }
  /** Flips bits of durable bytes in files whose path contains `file`. */
  | { readonly kind: "bit-flip"; readonly file: string; readonly bits: number }
  | { readonly kind: "truncate"; readonly file: string; readonly bytes: number };

export interface Disks {
  /** Injects a fault into the node's disk. Every built-in backend has it, and `disksOf(cluster).inject` works with any. */
  inject?(node: NodeId, fault: DiskFault): Promise<Json>;
  /** @deprecated Call `disksOf(cluster).inject`. A backend still implements this method. */
  spoil(node: NodeId, fault: DiskFault): Promise<Json>;
  /** Undoes what can be undone; returns counts of what was hit. */
  heal(node: NodeId): Promise<{ readonly [effect: string]: number }>;
}

export interface Members {
  /** Members by their own agreement: voters and learners. */
  list(): Promise<{ readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] }>;
  /**
   * Makes a node a voter, with an empty disk if it was not one, and as a learner first if asked; does nothing to one
   * that is a voter. Rejects if the cluster does not agree in time, and can be tried again.
   */
  add(node: NodeId, learner: boolean): Promise<Json>;
  /** Removes it from the cluster and wipes it. */
  remove(node: NodeId): Promise<Json>;
  transferLeader(to: NodeId): Promise<Json>;
}

export interface Admin {
  /** Compacts the store's history at its head minus `keep` revisions. */
  compact(keep: number): Promise<Json>;
}

export interface Quotas {
  /** Restarts a node with a quota that leaves it about `room` bytes for more data. */
  limit(node: NodeId, room: number): Promise<Json>;
  /** Restarts the limited nodes with their usual quota, and clears alarms. Resolves to whether a quota was exceeded. */
  lift(): Promise<boolean>;
}

export interface Upgrades {
  /** Those that do not run the new version from the start. */
  readonly nodes: readonly NodeId[];
  /** The plan asks for the way back as well. */
  readonly rollback: boolean;
  /** No node can go back once all are upgraded. */
  readonly isFinal: boolean;
  /** Stops a node, and starts it on its data as that version. */
  replace(node: NodeId, version: "new" | "old"): Promise<{ readonly from: string; readonly to: string }>;
  /** Rejects unless the node serves. Resolves to the version that it reports, if the system can ask for that. */
  probe(node: NodeId): Promise<string | undefined>;
}

export interface Maintenance {
  /** Defragments the node's store, which blocks its requests. */
  defragment(node: NodeId): Promise<Json>;
}

export interface Snapshots {
  /** Makes the node snapshot its state machine and drop its log before it. */
  take(node: NodeId): Promise<Json>;
}

export interface Logs {
  /** What a member lacks of its leader's log. Rejects if there is no leader, or one of the two does not respond. */
  lag(node: NodeId): Promise<Lag>;
}
/** A type, so that it is also Json. */
export type Lag = {
  readonly entries: number;
  /** Those that the leader has no more: with any, the member has to be sent a snapshot. */
  readonly dropped: number;
};

export interface Backups {
  /**
   * Saves the state of the cluster, ends every member, and begins a new cluster with what was saved: all that was
   * acknowledged until then. Rejects, and starts whom it has ended, if nobody leads the cluster all the while.
   */
  restore(): Promise<Json>;
}

/** The nodes' internal events: all in the simulator, and those in the logs of a real cluster. */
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
 * The second phase of a run: after safety under faults, progress once enough is whole again (TigerBeetle's VOPR does
 * the same). A core, a quorum of members, is started, connected with each other and with the clients, and cut off
 * from all others; whatever is broken elsewhere stays broken. Without the cut a half-reachable leader outside could
 * stall the core, which Raft does not rule out.
 */
export interface Recovery {
  healCore(): Promise<{ readonly core: readonly NodeId[] }>;
  /** Ends the isolation of the core. */
  releaseCore(): Promise<void>;
  /** How long a core may take until it serves writes again. */
  readonly bound: Nanos;
  /** Given where waiting costs real time: how long each step of the recovery may take in a run that has failed anyway. */
  readonly patience?: Nanos;
  /** Whether a node has crashed, which makes the run invalid whatever follows. */
  hasCrashed?(): boolean;
}
