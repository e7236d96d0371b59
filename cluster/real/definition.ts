/** The fields with which a system runs on real machines, as processes or in containers. */
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { ServiceAddresses } from "../../core/services.ts";
import type { ClientContext } from "../../core/system.ts";
import type { SystemOfServices } from "../services/definition.ts";

export interface RealSystem<Options = unknown> extends SystemOfServices<Options> {
  /** What one node runs. Called for every start, and before the run to check it: it must have no side effects. */
  program?(node: NodeContext<Options>): Program;
  /** The command that installs its programs, "apt-get install redis-server": the advice if one of them is missing. */
  readonly install?: string;
  /** TCP ports that a node listens on. A node is up when the first accepts connections. */
  readonly ports?: readonly number[];
  readonly logs?: LogPatterns;
  /** Events that no log shows, and that clients report by `context.report`. */
  readonly clientEvents?: readonly string[];
  /** Each operation enables the faults that need it. */
  readonly admin?: AdminOperations<Options>;
  readonly versions?: Versions<Options>;
  /** How long nodes may take to notice a dead leader, in milliseconds; 2,000 by default. Timeouts of recovery grow with it. */
  failoverMs?(options: Options, plan: Plan): number;
  /** How long the cluster may take until it is ready for the first time, in milliseconds; 120,000 by default. */
  readonly bootTimeoutMs?: number;
  /** The nodes that must be up and connected for the system to serve; "all" by default. Recovery is checked with these. */
  readonly quorum?: "all" | "majority";
  /**
   * It syncs directories, as POSIX requires: under disk faults a file name may be lost until its directory is synced.
   * Other systems get what ext4 and XFS do, where any fsync makes all names durable.
   */
  readonly syncsDirectories?: boolean;
}

/** A program and its arguments. No shell reads it. */
export type Command = readonly (string | number)[];

/** Plain data. Commands run in the node's directory, and what they print goes to the node's log. */
export interface Program {
  /** The node's process, which stays in the foreground. */
  readonly command?: Command;
  /** Several processes. They are killed and paused together, and if one ends, the node does. */
  readonly commands?: readonly Command[];
  /**
   * Like `init`, and before it, for commands whose result depends neither on the run nor on the path of the directory:
   * `initdb`, say. On `processes`, a campaign runs them once and copies what they made.
   */
  readonly prepare?: readonly Command[];
  /** Run in order before the first start. If they are interrupted, the directory is recreated. */
  readonly init?: readonly Command[];
  /** Written once, before `init`, by their paths in the node's directory. */
  readonly files?: { readonly [path: string]: string };
  /** Run once when the cluster is up, each until it succeeds: they form the cluster, or create a schema. */
  readonly setup?: readonly Command[];
  /** Exits with 0 if the node serves. The system's `ready` has to succeed as well. */
  readonly ready?: Command;
  readonly env?: { readonly [name: string]: string | number };
  /** The user that commands run as if Faultline is root: a name, or `uid[:gid]`. The node's directory belongs to this user. */
  readonly user?: string;
  /** What asks the node to shut down; SIGTERM by default. */
  readonly stopSignal?: NodeJS.Signals;
  /** False if the program makes its directory itself. It then runs in Faultline's, and has no `files` or `init`. */
  readonly createDirectory?: boolean;
}

/** A node of the cluster, and where it is. */
export interface Peer {
  readonly name: NodeId;
  /** An IP address of the node's own: it may listen on any port of it. */
  readonly address: string;
}

export interface NumberedPeer extends Peer {
  /** 1 for n1, and for api-1. */
  readonly id: number;
}

export interface NodeContext<Options = unknown> extends NumberedPeer {
  /** The address to bind. It differs from `address` only where a proxy stands before the node, in runs without root. */
  readonly listen: string;
  /** Where the node keeps its data: an absolute path. */
  readonly directory: string;
  /** All nodes of its service, this one included. */
  readonly nodes: readonly [NumberedPeer, ...NumberedPeer[]];
  /** False if it joins a running cluster, after a membership change. */
  readonly founding: boolean;
  /** "processes" also on the hosts of `ssh`. */
  readonly backend: "processes" | "docker";
  /** What the `versionCommand` of its image, or `versions.command`, has printed. Undefined while the plan is only checked. */
  readonly imageVersion?: string | undefined;
  /** Those of this node's version. */
  readonly options: Options;
  readonly plan: Plan;
}

/** The same, and where the services of the system are. */
export interface ServiceNodeContext<Options = unknown, Name extends string = string>
  extends NodeContext<Options> {
  /** By name. A service starts after those whose address it reads. */
  readonly services: ServiceAddresses<Name>;
}

/** For nodes that run different versions. A version is a set of the system's options. */
export interface Versions<Options = unknown> {
  /** The options that a version of one word stands for. By default it is the value of `binary`, `image` or `version`. */
  options?(version: string, backend: NodeContext["backend"]): Partial<Options>;
  /** Prints the version of a program on a host of the backend `ssh`. `program` gets that as `imageVersion`. */
  command?(options: Options): Command;
  /** The version that a node reports, as evidence of an upgrade. */
  running?(context: ClientContext<Options>): Promise<string>;
  /** Whether no node can go back once all are upgraded. A rollback then begins before the last one. */
  isFinal?(from: Options, to: Options): boolean;
  /** Throws UsageError if they cannot be in one cluster. Each node has its first options, and those after the upgrade. */
  check?(plan: Plan, nodes: readonly (readonly [first: Options, last: Options])[]): void;
}

/** A function may return the text to report in place of the line. For `fatal` it gets the next lines too: a stack trace. */
export type LogPattern =
  | RegExp
  | ((line: string, following: readonly string[]) => string | boolean | undefined);

export interface LogPatterns {
  /** A line that makes the run invalid: a panic, a failed assertion. */
  readonly fatal?: LogPattern;
  /** A node that logs such a line and ends has not crashed: it gave up, as it may under faults. */
  readonly expectedExit?: LogPattern;
  /** The lines that report events, by kind: "become-leader", "snapshot-sent", or any other. Faults are aimed at them. */
  readonly events?: { readonly [kind: string]: LogPattern };
  /** Reads a line that reports a change of role; undefined for any other. Reports then show who led when. */
  role?(line: string): Role | undefined;
}

/** What a node has become. */
export interface Role {
  readonly leads: boolean;
  /** 0 in a system without terms. */
  readonly term: number;
}

/** Each is sent to the node of its context, and rejects if it is refused or times out. */
export interface AdminOperations<Options = unknown> {
  /** Compacts the store's history at its head minus `keep` revisions. */
  compact?(context: ClientContext<Options>, keep: number): Promise<Json>;
  defragment?(context: ClientContext<Options>): Promise<Json>;
  /** Makes the node take a snapshot and drop its log before it. */
  snapshot?(context: ClientContext<Options>): Promise<Json>;
  /** What the node itself holds, without asking others. Nodes are compared by it at the end of a run. */
  state?(context: ClientContext<Options>): Promise<NodeState>;
  readonly quota?: QuotaOperations<Options>;
  /** Indexes of the node's replicated log. */
  progress?(context: ClientContext<Options>): Promise<Progress>;
  /** Entries that a leader keeps at most; a node that lacks more needs a snapshot. Needs `progress`. */
  keptEntries?(options: Options, plan: Plan): number;
  readonly members?: MembershipOperations<Options>;
  /** Needs `progress` and `members`. */
  readonly backup?: BackupCommands<Options>;
}

export interface QuotaOperations<Options = unknown> {
  /** Options with which the node has about `room` bytes left for data. It is restarted with them. */
  limit(context: ClientContext<Options>, room: number): Promise<Partial<Options>>;
  /** Clears what an exceeded quota has left, once all nodes have their usual options. Resolves to whether there was any. */
  clear(context: ClientContext<Options>): Promise<boolean>;
}

export interface NodeState {
  /** How far it has applied the replicated log. Only nodes at one position are compared. */
  readonly position: number;
  /** By name: "keys", "leases", "members", … */
  readonly parts: { readonly [part: string]: Json };
}

export interface Progress {
  readonly committed: number;
  readonly applied: number;
}

export interface ListedMember {
  readonly id: string;
  readonly address: string;
  readonly learner: boolean;
}

export interface MembershipOperations<Options = unknown> {
  list(context: ClientContext<Options>): Promise<readonly ListedMember[]>;
  /** Gives the new member's id. The node is started afterwards, with an empty directory. */
  add(context: ClientContext<Options>, address: string, learner: boolean): Promise<string>;
  promote(context: ClientContext<Options>, id: string): Promise<unknown>;
  remove(context: ClientContext<Options>, id: string): Promise<unknown>;
  /** Sent to the leader. */
  transferLeader(context: ClientContext<Options>, id: string): Promise<unknown>;
}

/** Commands of the tester's machine. */
export interface BackupCommands<Options = unknown> {
  /** Fetches the state of one node into a file. */
  save(context: ClientContext<Options>, file: string): Command;
  /** Makes the node's directory, which does not exist yet, for a new cluster that begins with that state. */
  restore(node: NodeContext<Options>, file: string): Command;
}
