/** The fields with which a system runs on real machines, as processes or in containers. */
import type { StoredKey } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { ServiceAddresses } from "../../core/services.ts";
import type { ClientContext } from "../../core/system.ts";
import type { SystemOfServices } from "../services/definition.ts";

/** The fields of a system whose nodes are programs. */
export interface RealSystem<Options = unknown> extends SystemOfServices<Options> {
  /**
   * Returns what one node runs. It is called for every start, and once before the run as a check, so it must have no
   * side effects.
   */
  program?(node: NodeContext<Options>): Program;
  /** The command that is suggested if a program is missing, such as "apt-get install redis-server". */
  readonly install?: string;
  /**
   * TCP ports that a node listens on. A node is up when the first accepts connections. If each node's command or `env`
   * has one of them that no other node's has, the nodes have a port each.
   */
  readonly ports?: readonly number[];
  /**
   * A command that builds the project, such as `["npm", "run", "build"]`. It runs on this machine before the first run,
   * and again whenever a file of the project has changed.
   */
  readonly build?: Command;
  readonly logs?: LogPatterns;
  /** Events that no log shows, and that clients report by `context.report`. */
  readonly clientEvents?: readonly string[];
  /** The system's administrative requests. Each enables the faults that need it. */
  readonly admin?: AdminOperations<Options>;
  readonly versions?: Versions<Options>;
  /** How long nodes may take to notice a dead leader, in milliseconds; 2,000 by default. Timeouts of recovery grow with it. */
  failoverMs?(options: Options, plan: Plan): number;
  /** How long the cluster may take until it is ready for the first time, in milliseconds; 120,000 by default. */
  readonly bootTimeoutMs?: number;
  /** The nodes that must be up and connected for the system to serve; "all" by default. Recovery is checked with these. */
  readonly quorum?: "all" | "majority";
  /**
   * True if the system syncs directories, as POSIX requires. Disk faults may then lose a file name until its directory
   * is synced. Otherwise all names are durable once the journal is committed, as on ext4.
   */
  readonly syncsDirectories?: boolean;
  /**
   * True if what a node writes at its first boot is durable when the load begins, as on a server that has been up for a
   * minute. Otherwise a power loss can take any write that was never synced.
   */
  readonly durableBoot?: boolean;
  /**
   * Returns what the server's command-line clients need to reach a node, for `replay --exec`.
   *
   * @hidden
   */
  clientDefaults?(node: {
    readonly address: string;
    readonly port: number;
    readonly options: Options;
    readonly plan: Plan;
  }): {
    /** Variables that the command gets, unless the program of its node has them too. */
    readonly env?: { readonly [name: string]: string };
    /** For each client program, the values of the flags that it gets unless the command has them. */
    readonly flags?: { readonly [program: string]: { readonly [flag: string]: string | number } };
  };
}

/** A program and its arguments, which are not passed through a shell. */
export type Command = readonly (string | number)[];

/**
 * What a node runs. Commands run in the node's directory, which a service of the project sees merged with the project's
 * files. Their output goes to the node's log.
 */
export interface Program {
  /** The node's process, which stays in the foreground. */
  readonly command?: Command;
  /**
   * Several processes in place of `command`. They are killed and paused together, and the node ends when one of them
   * does.
   */
  readonly commands?: readonly Command[];
  /**
   * Commands that run before `init`, and whose result depends neither on the run nor on the directory's path, such as
   * `initdb`. On `processes` and for simulated Linux programs, a campaign runs them once and copies the result.
   */
  readonly prepare?: readonly Command[];
  /** Commands that run in order before the first start. If they are interrupted, the directory is recreated. */
  readonly init?: readonly Command[];
  /** Files to write once before `init`, by their paths in the node's directory. */
  readonly files?: { readonly [path: string]: string };
  /**
   * Commands that run once when the cluster is up, to form the cluster or create a schema. Each is retried until it
   * succeeds.
   */
  readonly setup?: readonly Command[];
  /** A command that exits with 0 if the node serves. The system's `ready` has to succeed as well. */
  readonly ready?: Command;
  readonly env?: { readonly [name: string]: string | number };
  /** The TCP ports of this node alone. Clients connect to the first, unless the system has `ports` too. */
  readonly ports?: readonly number[];
  /** Further host names by which the other nodes reach this one. */
  readonly aliases?: readonly string[];
  /** The nodes that this one joins. It first starts three seconds after they have opened their ports. */
  readonly startsAfter?: readonly NodeId[];
  /**
   * The services that stand in for outside hosts, as in `{ "api.example.com": services.payments.url }`. Connections to
   * such a host, also with `https`, reach the service as plain text. It needs a Node program in the simulator.
   */
  readonly hosts?: { readonly [name: string]: string };
  /**
   * Lets clients and other nodes reach the service's `ports` although the program listens only on `localhost`. If each
   * node has its own ports, it also finds its peers at `localhost`. On real backends it needs a Node program.
   */
  readonly exposesLocalhost?: boolean;
  /** The user that commands run as if Faultline is root: a name, or `uid[:gid]`. The node's directory belongs to this user. */
  readonly user?: string;
  /** The signal that shuts the node down; SIGTERM by default. */
  readonly stopSignal?: NodeJS.Signals;
  /**
   * False if the program creates its directory itself. It then runs in Faultline's working directory, and cannot have
   * `files` or `init`.
   */
  readonly createDirectory?: boolean;
  /**
   * The working directory: the node's own view of the project, or its bare `directory`. By default, the project's
   * programs get the former, and installed servers the latter.
   */
  readonly worksIn?: "project" | "directory";
  /** Paths within the project that the node does not see, such as the data that your own runs have left there. */
  readonly hides?: readonly string[];
}

/** A node of the cluster, with its address. */
export interface Peer {
  readonly name: NodeId;
  /** The node's own IP address, on which it may listen at any port. */
  readonly address: string;
}

export interface NumberedPeer extends Peer {
  /** 1 for n1, and for api-1. */
  readonly id: number;
}

/** What `program` knows of the node that it starts. */
export interface NodeContext<Options = unknown> extends NumberedPeer {
  /**
   * The address to bind. It differs from `address` only in runs without root, where a proxy is in front of the node.
   */
  readonly listen: string;
  /** The first of its ports, if it has any. */
  readonly port?: number | undefined;
  /** Where the node keeps its data: an absolute path. */
  readonly directory: string;
  /** All nodes of this node's service, including itself. */
  readonly nodes: readonly [NumberedPeer, ...NumberedPeer[]];
  /** False if the node joins a running cluster after a membership change. */
  readonly founding: boolean;
  /** The backend that runs the node. It is also "processes" on the hosts of `ssh`. */
  readonly backend: "processes" | "docker";
  /** What the `versionCommand` of its image, or `versions.command`, has printed. Undefined while the plan is only checked. */
  readonly imageVersion?: string | undefined;
  /** The system's options for this node's version. */
  readonly options: Options;
  readonly plan: Plan;
}

/** A {@link NodeContext | ProgramContext} with the addresses of the system's services. */
export interface ServiceNodeContext<Options = unknown, Name extends string = string>
  extends NodeContext<Options> {
  /** The {@link ServiceAddress} of each service, by name. A service starts after those whose address it reads. */
  readonly services: ServiceAddresses<Name>;
}

/** Describes how nodes run different versions, for upgrades. A version is a set of the system's options. */
export interface Versions<Options = unknown> {
  /**
   * Returns the options that the name of a version stands for. By default the name is the value of `binary`, `image` or
   * `version`.
   */
  options?(version: string, backend: NodeContext["backend"]): Partial<Options>;
  /**
   * Returns a command that prints the program's version on a host of the backend `ssh`. `program` gets its output as
   * `imageVersion`.
   */
  command?(options: Options): Command;
  /** Asks a node for its version, as evidence of an upgrade. */
  running?(context: ClientContext<Options>): Promise<string>;
  /**
   * Returns true if no node can be downgraded once all are upgraded. A rollback then begins before the last upgrade.
   */
  isFinal?(from: Options, to: Options): boolean;
  /**
   * Called for every node before one is replaced by the version `to`, and again while it rejects. `present` has the
   * options that the nodes run with.
   */
  prepare?(context: ClientContext<Options>, to: Options, present: readonly Options[]): Promise<void>;
  /**
   * Throws UsageError if the versions cannot be in one cluster. `nodes` has each node's options before and after the
   * upgrade.
   */
  check?(plan: Plan, nodes: readonly (readonly [first: Options, last: Options])[]): void;
}

/** A function may return the text to report in place of the line. For `fatal` it gets the next lines too: a stack trace. */
export type LogPattern =
  | RegExp
  | ((line: string, following: readonly string[]) => string | boolean | undefined);

/** Patterns for the lines of a node's log that matter to a run. */
export interface LogPatterns {
  /** A line that makes the run invalid: a panic, a failed assertion. */
  readonly fatal?: LogPattern;
  /** A node that logs such a line and then exits has not crashed: it gave up, which is allowed under faults. */
  readonly expectedExit?: LogPattern;
  /** The lines that report events, by kind: "become-leader", "snapshot-sent", or any other. Faults are aimed at them. */
  readonly events?: { readonly [kind: string]: LogPattern };
  /**
   * Parses a line that reports a change of role, and returns undefined for any other. Reports then show which node led
   * when.
   */
  role?(line: string): Role | undefined;
}

/** What a node has become. */
interface Role {
  readonly leads: boolean;
  /** 0 in a system without terms. */
  readonly term: number;
}

/** The node that an operator's request is about. */
export interface NamedMember extends NumberedPeer {
  /** The first of its ports, if it has any. */
  readonly port: number | undefined;
}

/** An operator's requests to a replicated store. Each is optional, and searches use those that are there. */
export interface OperatorRequests<Context> {
  /** Makes the node take a snapshot and drop its log before it. */
  snapshot?(context: Context): Promise<unknown>;
  /** Makes the leader hand over to another member. */
  transfer?(context: Context, to: NamedMember): Promise<unknown>;
  /** Removes a member, and resolves once that is committed. It should also resolve if the node is no member. */
  remove?(context: Context, member: NamedMember): Promise<unknown>;
  /** Adds a running node as a voter, and resolves once that is committed. It should also resolve if the node is one. */
  add?(context: Context, member: NamedMember): Promise<unknown>;
}

/**
 * Administrative requests, which faults and final checks use. Each goes to the node of its context, and rejects if it
 * is refused or times out.
 */
export interface AdminOperations<Options = unknown, Context = ClientContext<Options>>
  extends OperatorRequests<Context> {
  /** Compacts the store's history at its head minus `keep` revisions. If `isShared`, it first advances the head, as another tenant would. */
  compact?(context: Context, keep: number, isShared?: boolean): Promise<Json>;
  defragment?(context: Context): Promise<Json>;
  /** Makes the node take a snapshot and drop its log before it. */
  snapshot?(context: Context): Promise<Json>;
  /**
   * Reads the node's local state, without contacting other nodes. The states are compared at the end of a run. The result
   * is `{ position, parts }`, or a node's response with a position and a digest or the data, such as `{ applied, digest }`.
   */
  state?(context: Context): Promise<NodeState | Json>;
  /** Lists all keys of the store. Those of a dependency are compared with those of a run without faults. */
  keys?(context: Context): Promise<readonly StoredKey[]>;
  readonly quota?: QuotaOperations<Options, Context>;
  /** Reads the indexes of the node's replicated log. */
  progress?(context: Context): Promise<Progress>;
  /**
   * Returns how many log entries a leader keeps at most; a node that lags further needs a snapshot. It requires
   * `progress`.
   */
  keptEntries?(options: Options, plan: Plan): number;
  /** Takes the place of `add`, `remove` and `transfer` in a store that gives each new member an id, as etcd does. */
  readonly members?: MembershipOperations<Options, Context>;
  /** Commands that save and restore a backup. They require `progress` and `members`. */
  readonly backup?: BackupCommands<Options>;
}

export interface QuotaOperations<Options = unknown, Context = ClientContext<Options>> {
  /** Options with which the node has about `room` bytes left for data. It is restarted with them. */
  limit(context: Context, room: number): Promise<Partial<Options>>;
  /** Clears what an exceeded quota has left, once all nodes have their usual options. Resolves to whether there was any. */
  clear(context: Context): Promise<boolean>;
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

interface ListedMember {
  readonly id: string;
  readonly address: string;
  readonly learner: boolean;
}

export interface MembershipOperations<Options = unknown, Context = ClientContext<Options>> {
  list(context: Context): Promise<readonly ListedMember[]>;
  /** Returns the new member's id. The node is started afterwards, with an empty directory. */
  add(context: Context, address: string, learner: boolean): Promise<string>;
  promote(context: Context, id: string): Promise<unknown>;
  remove(context: Context, id: string): Promise<unknown>;
  /** Sent to the leader. */
  transferLeader(context: Context, id: string): Promise<unknown>;
}

/** Commands of the tester's machine. */
export interface BackupCommands<Options = unknown> {
  /** Fetches the state of one node into a file. */
  save(context: ClientContext<Options>, file: string): Command;
  /** Makes the node's directory for a new cluster with that state. It has only the program's `files`, or does not exist. */
  restore(node: NodeContext<Options>, file: string): Command;
}
