/**
 * A system under test on real machines: how a member of it is started, how it is spoken to, and what its log means.
 * One such value is all it takes to test another system; `defineSystem` is its successor.
 */
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { MemberSpec } from "../services/launch.ts";

export type { Peer } from "../services/program.ts";
export type { MemberSpec };

/** The program of a member in a container. */
interface Packed {
  readonly command: readonly string[];
  /** An image that has the program; undefined for one with Node, to which `files` are added. */
  readonly image?: string;
  /** Files of this machine, by the absolute path that they have in the image. */
  readonly files: { readonly [path: string]: string };
}

/** How a node's process is started. It stays in the foreground, and logs to its standard output or error. */
export interface Invocation {
  /** The program's arguments. */
  readonly words: readonly string[];
  /** The environment variables of the process. */
  readonly environment?: { readonly [name: string]: string };
}

/** Commands of this machine that keep the state of a cluster in a file. */
interface BackupTool {
  /** Fetches the state of one member into a file. */
  save(address: string, file: string): readonly string[];
  /** Makes the member's directory, which does not exist yet: it founds a new cluster that begins with that state. */
  restore(member: MemberSpec, file: string): readonly string[];
}

/**
 * A system for {@link processPlace} and {@link dockerPlace}. {@link defineSystem} is the simpler way to describe one.
 */
export interface System<Api> {
  readonly name: string;
  /** One sentence for `faultline list systems`. */
  readonly summary: string;
  /** The optional abilities of its {@link Control}. */
  readonly can: readonly ("admin" | "backups" | "logs" | "maintenance" | "members")[];
  /**
   * Set this to true if the system calls `fsync` on a directory after it creates or renames a file there, as POSIX
   * requires. A power loss may then undo such a change until that directory is synced. Otherwise the disk behaves like
   * ext4, where each commit of the file system's journal makes the changes to all directories durable.
   */
  readonly syncsNames?: boolean;
  /**
   * The ports that nodes listen on, if they bind `MemberSpec.listen`. Where Faultline cannot create networks, proxies
   * on these ports inject link faults. Containers on another machine are also reached through them.
   */
  readonly ports?: readonly number[];
  /** Throws UsageError if the system cannot do what the plan asks for, or this machine cannot run it. */
  check(plan: Plan): void;
  /** Returns a time after which nodes without a leader have certainly started an election. */
  electionTimeout(plan: Plan): Nanos;
  /** Returns the first words of a node's command on this machine. */
  program(plan: Plan): readonly string[];
  /** Returns the program for a container. It throws UsageError if something has to be built or installed first. */
  packed(plan: Plan): Packed;
  /** Returns how a node is started. It must be the same for every start, so that the node keeps its identity. */
  invocation(member: MemberSpec, plan: Plan): Invocation;
  /** Makes a new client for one node, without sending anything. Each of its requests ends after `timeout`. */
  api(address: string, timeout: Nanos): Api;
  /** Makes a client for Faultline's own requests to one node. */
  control(address: string, timeout: Nanos): Control;
  /**
   * Returns how many log entries a leader keeps at most; a node that lags further needs a snapshot. It is needed if the
   * system `can` "logs".
   */
  keptEntries?(plan: Plan): number;
  /** Returns the tool that saves and restores backups. It is needed if the system `can` "backups". */
  backups?(plan: Plan): BackupTool;
  /**
   * Returns what is wrong if a node logs this line, such as a panic or a failed assertion, or undefined if nothing is.
   */
  finding(line: string): string | undefined;
  /**
   * Returns whether a node that logs this line exits because it cannot reach its peers, which is no bug under faults.
   */
  abandoned?(line: string): boolean;
}

/** Faultline's own requests to a node. Each rejects if it is refused or times out. */
export interface Control {
  /** Makes the cluster commit something that workloads cannot see. */
  probe(): Promise<void>;
  /** Resolves to the term in which the node believes that it is the leader, or to undefined. */
  leads(): Promise<number | undefined>;
  /**
   * Reads how many entries of the node's log are committed and applied. It is needed if the system `can` "backups" or
   * "logs".
   */
  progress?(): Promise<{ readonly committed: number; readonly applied: number }>;
  /** Compacts the store's history at its head minus `keep` revisions, if the system can "admin". */
  compact?(keep: number): Promise<Json>;
  /** Defragments the node's store, if the system can "maintenance". */
  defragment?(): Promise<Json>;
  /** Changes the membership. It is needed if the system `can` "members". */
  readonly members?: Membership;
  close(): void;
}

/** The requests that list and change a cluster's members. */
export interface Membership {
  list(): Promise<readonly { readonly id: string; readonly address: string; readonly learner: boolean }[]>;
  /** Adds a member and resolves to its id. The member has to be started afterwards. */
  add(address: string, learner: boolean): Promise<string>;
  promote(id: string): Promise<void>;
  remove(id: string): Promise<void>;
  /** Transfers leadership. It is sent to the leader. */
  transferLeader(to: string): Promise<void>;
}
