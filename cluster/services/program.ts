/** The fields with which a system runs on real machines, as processes or in containers. */
import type { StoredKey } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { ServiceAddresses } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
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
   * The TCP ports that a node listens on. A node counts as started when its first port accepts connections. You can
   * also list one port for each node, such as `[4101, 4102, 4103]`. If every node's command or `env` names a listed
   * port that no other node names, Faultline reaches each node at its own port.
   */
  readonly ports?: readonly number[];
  /**
   * A command that builds the project, such as `["npm", "run", "build"]`. It runs on this machine before the first run,
   * and again whenever a file of the project has changed.
   */
  readonly build?: Command;
  readonly logs?: LogPatterns;
  /**
   * Declares that each node appends the steps of its Raft to the file that the variable `FAULTLINE_JOURNAL` names.
   * Faultline then checks Raft's invariants on these journals, on the backends `docker`, `processes` and `ssh`.
   */
  readonly journal?: "raft";
  /** Events that no log shows, and that clients report by `context.report`. */
  readonly clientEvents?: readonly string[];
  /**
   * Functions that send administrative requests to the system. Declaring a function makes the faults that use it
   * available. For example, `admin.compact` enables the fault `compact`.
   */
  readonly admin?: AdminOperations<Options>;
  readonly versions?: Versions<Options>;
  /** How long nodes may take to notice a dead leader, in milliseconds; 2,000 by default. Timeouts of recovery grow with it. */
  failoverMs?(options: Options, plan: Plan): number;
  /** How long the cluster may take until it is ready for the first time, in milliseconds; 120,000 by default. */
  readonly bootTimeoutMs?: number;
  /** The nodes that must be up and connected for the system to serve; "all" by default. Recovery is checked with these. */
  readonly quorum?: "all" | "majority";
  /**
   * Set this to true if the system calls `fsync` on a directory after it creates or renames a file there, as POSIX
   * requires. A power loss may then undo such a change until that directory is synced. Otherwise the disk behaves like
   * ext4, where each commit of the file system's journal makes the changes to all directories durable.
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
 * The commands that a node runs, with their files and environment. Each node has a directory of its own, which is the
 * working directory of its commands. A service that runs your project's code also sees the project's files there; see
 * `worksIn`. The output of the commands goes to the node's log.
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
   * True if the command starts a daemon and then exits, as `pg_ctl start` does. The node then lasts as long as the
   * processes that the command has left running. It needs a Linux program in the simulator.
   */
  readonly daemonizes?: boolean;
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
  /**
   * The TCP ports that this node listens on, for nodes whose ports differ. Clients connect to the first port of this
   * list. If the system or the service also declares `ports`, clients connect to a port of that declaration instead.
   */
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
   * Says what the program sees in its working directory. With "project", the program sees the project's files merged
   * with the node's own files. With "directory", it sees only the node's own files. By default, Faultline chooses from
   * the command: a service that runs your project's code usually gets "project", and an installed server, such as a
   * database, gets "directory".
   */
  readonly worksIn?: "project" | "directory";
  /** Paths within the project that the node does not see, such as the data that your own runs have left there. */
  readonly hides?: readonly string[];
}

/** A node of the cluster, with its address. */
export interface Peer {
  readonly name: NodeId;
  /** The node's IP address. No other node has the same address, so all nodes can use the same port numbers. */
  readonly address: string;
}

export interface NumberedPeer extends Peer {
  /**
   * The node's number within its service, counted from 1. For example, the nodes `n2` and `api-2` both have the id 2.
   */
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
  /**
   * Says how the program is run. The value is "docker" in a container, and "processes" everywhere else, including the
   * backend `ssh` and the simulator.
   */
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
   * Translates the name of a version, as in `--upgrade-to NAME`, into the system's options that select this version.
   * Without this function, the name becomes the value of the system's option `binary`, or else of `version`. On
   * `docker`, it becomes the value of the first option that the system has among `image`, `version` and `binary`.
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
   * Returns true if the upgrade from `from` to `to` cannot be undone once all nodes run the new version. If the plan
   * asks for a rollback, Faultline then upgrades all nodes but one, and downgrades those nodes again.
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
  RegExp | ((line: string, following: readonly string[]) => string | boolean | undefined);

/** Patterns for the lines of a node's log that matter to a run. */
export interface LogPatterns {
  /**
   * Matches log lines that show a bug, such as a panic or a failed assertion. If any node logs a matching line, the run
   * fails with the verdict "invalid".
   */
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
  /** Makes the node take a snapshot, and discard the log entries that the snapshot covers. */
  snapshot?(context: Context): Promise<unknown>;
  /** Makes the leader hand over to another member. */
  transfer?(context: Context, to: NamedMember): Promise<unknown>;
  /**
   * Removes `member` from the cluster. Resolve once the change is committed, and also if `member` was removed already.
   */
  remove?(context: Context, member: NamedMember): Promise<unknown>;
  /**
   * Adds `member`, which is already running, to the cluster as a voter. Resolve once the change is committed, and also
   * if `member` is a voter already.
   */
  add?(context: Context, member: NamedMember): Promise<unknown>;
}

/**
 * Administrative requests, which faults and final checks use. Each goes to the node of its context, and rejects if it
 * is refused or times out.
 */
export interface AdminOperations<Options = unknown, Context = ClientContext<Options>>
  extends OperatorRequests<Context> {
  /**
   * Discards the store's old revisions, up to the current revision minus `keep`. If `isShared` is true, first raise the
   * current revision by writing to an unrelated key, as another application on the same store would. A client that was
   * disconnected has then missed a revision, even if no other client writes.
   */
  compact?(context: Context, keep: number, isShared?: boolean): Promise<Json>;
  /** Makes the node defragment its storage. Declaring this function enables the fault `defragment`. */
  defragment?(context: Context): Promise<Json>;
  /** Makes the node take a snapshot, and discard the log entries that the snapshot covers. */
  snapshot?(context: Context): Promise<Json>;
  /**
   * Reads the node's own copy of the data, without contacting other nodes. Return `{ position, parts }`, where
   * `position` says how far the node has applied the log, and `parts` holds the data by name. You can also return a
   * node's response unchanged if it has a position and either a digest or the data, such as `{ applied, digest }`. At
   * the end of a run, Faultline compares the nodes that are at the same position. A lasting difference in their data
   * makes the run invalid.
   */
  state?(context: Context): Promise<NodeState | Json>;
  /**
   * Lists all keys of the store. Faultline uses the list if the store is one of a system's services: the keys at the
   * end of a run with faults are compared with the keys after a run without faults. See the workload's
   * `compareEndState`.
   */
  keys?(context: Context): Promise<readonly StoredKey[]>;
  /**
   * Enables the fault `quota`, which restarts nodes with a storage limit that their data is about to reach.
   * `limit(context, room)` resolves to the options that leave the node about `room` bytes. `clear(context)` runs when
   * all nodes have their usual options again. It clears what an exceeded quota has left behind, such as an alarm, and
   * resolves to whether there was anything to clear.
   */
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
