/** The machines that nodes run on, as processes or containers. This is all that a cluster knows of its backend. */

import type { Usage } from "../../core/cluster/usage.ts";
import type { Ability, Clients, Clocks, LinkFault, LinkHandle, Links } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Starvation } from "../../core/runner/starvation.ts";
import type { Omission } from "../../core/scope.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import type { Launch, MemberSpec } from "../services/launch.ts";
import type { PreloadedClock } from "./clock/preloaded.ts";
import type { TookEffect } from "./runtime.ts";

/** The abilities that depend on the machine, or on its daemon of containers. */
export const MACHINE: readonly Ability[] = [
  "links",
  "clients",
  "packets",
  "connections",
  "clocks",
  "disks",
  "power",
];

export interface Machines {
  /** IP address of a member; the ports on it are the member's own. */
  address(node: NodeId): string;
  /** The same for the tester, if it has to take another way than the other members. */
  reach?(node: NodeId): string;
  /** A command of the tester's machine that names a member's address and port, as it has to be to reach the member. */
  reachFrom?(command: readonly string[]): Promise<readonly string[]>;
  /** The address that it has to bind, if a proxy has its own. */
  listen?(node: NodeId): string;
  /** Where a member keeps its data, as it sees it itself. */
  directory(node: NodeId): string;
  /** What the `versionCommand` of a member's image, or `versions.command` on its host, has printed. */
  imageVersion?(spec: MemberSpec): string | undefined;
  member(node: NodeId, options: MemberOptions): Member;
  /** What a member leaves behind when it is dead. */
  storage(node: NodeId): Storage;
  /** The mark that every process of the run on this machine carries. */
  readonly mark: string;
  /** A private directory of this machine, which is removed with the run. */
  readonly scratch: string;
  readonly links?: RealLinks;
  readonly clients?: Clients;
  /**
   * Keeps others from hearing of a process that dies. Undefined unless a fault of the run needs `power`: with it, faults
   * that kill also cut the power, which a system need not survive because it survives a slow disk.
   */
  readonly outage?: Outage;
  /** Disks that take faults, one for each member under its name; undefined if the run needs none. */
  readonly disks: NodeDisks | undefined;
  /** Only if the nodes are not processes of this machine. */
  readonly clocks?: NodeClocks;
  /** The clocks that Node programs on this machine follow, if the run needs clocks. */
  readonly preloaded?: ReadonlyMap<NodeId, PreloadedClock> | undefined;
  /** How long each other machine has held up its nodes since the last call. */
  starved?(): readonly Starvation[];
  /** Sentences on what may have kept a node from booting, whose log ends with these lines. */
  advice?(launch: Launch, log: readonly string[]): readonly string[];
  /** Sentences that go with the verdict. */
  remarks?(): readonly string[];
  /** The faults that these machines could not inject as they were planned. */
  omissions?(): readonly Omission[];
  /** What the node has written where faults of disks and power do not reach. */
  unreachedData?(node: NodeId): Promise<Omission[]>;
  /** Stops and removes everything that is left. */
  close(): Promise<void>;
}

export type NodeDisks = Pick<
  ServedDisks,
  "inject" | "endFaults" | "heal" | "powerFails" | "powerOff" | "powerOn" | "writeBack" | "refusals"
>;

export interface NodeClocks extends Clocks {
  /** A node runs as new processes. Resolves when their clocks go as those of the ones before did. */
  started(node: NodeId): Promise<void>;
  /** Attaching to a clock stops and resumes a process, which must not overlap with another pause of it. */
  exclusively<T>(node: NodeId, work: () => Promise<T>): Promise<T>;
  /** What kept the true time, in sentences that go with the verdict. */
  remarks?(): readonly string[];
  close(): void;
}

/** What a power loss does to the links of a machine. */
export interface Outage {
  /** Cuts a member off from these others and from the tester. */
  silence(node: NodeId, others: readonly NodeId[]): Promise<LinkHandle>;
  /**
   * Makes the node's machine forget its connections. Otherwise the kernel would close them cleanly for the dead
   * process.
   */
  hangUp(node: NodeId): Promise<void>;
}

export interface Storage {
  wipe(): Promise<void>;
  /** Puts a directory of this machine in the place of the data, durably. */
  replace(directory: string): Promise<void>;
  /** Copies the data, if there is any, to a directory of this machine that does not exist yet. */
  keep(directory: string): Promise<void>;
}

export interface RealLinks extends Links {
  /** Resolves as soon as the fault is in force. */
  inject(pairs: readonly (readonly [from: NodeId, to: NodeId])[], fault: LinkFault): Promise<RealLinkHandle>;
}

export interface RealLinkHandle extends LinkHandle {
  /** Resolves when the fault's effects have been counted, and may say earlier that the links work. */
  heal(tookEffect?: TookEffect): ReturnType<LinkHandle["heal"]>;
}

export interface MemberOptions {
  /** The file that all its output is appended to. */
  readonly log: string;
  /**
   * The node ended without being stopped or killed. `how` is its exit code or signal. If its machine has refused to start
   * it, `refusal` says so, and continues a sentence after the node's name.
   */
  readonly ended: (how: number | string, refusal?: string) => void;
}

/** One node, which can be started, killed, paused and resumed. Each action returns its evidence. */
export interface Member {
  readonly state: "running" | "paused" | "dead";
  /** Of its process on this machine; undefined while there is none. */
  readonly pid: number | undefined;
  /** All its processes on this machine at this moment; without it, `pid` stands for them. */
  pids?(): readonly number[];
  /** Resolves to undefined if the node is to be measured by its processes on this machine. */
  usage?(): Promise<Usage | undefined>;
  /**
   * Does nothing to a live one. Unless the node's directory is there and complete, it is made first, with the `files`
   * and `init` of its `launchOf`. If that fails, or one of its processes ends, `ended` is called.
   */
  start(spec: MemberSpec): Promise<Json>;
  /** Runs a command inside the running node, as its user. Rejects with its output unless it exits with 0 in time. */
  exec?(command: readonly string[], timeoutMs: number): Promise<void>;
  /** The assertions that it has written to the file of `sdkEnvironment` since the last call. */
  assertions?(): Promise<string>;
  /** All that it has written to the file of `JOURNAL_VARIABLE`, in all its incarnations. */
  journal?(): Promise<string>;
  /** Ends it at once. Resolves when all of it is gone, and may say earlier that it runs no more. */
  kill(tookEffect?: TookEffect): Promise<Json>;
  /** Asks it to end, and kills it if it does not. The evidence lists the exit code or signal of each command in `ends`. */
  stop(): Promise<Json>;
  /** Resolves when it is frozen. */
  pause(): Promise<Json>;
  resume(): Promise<Json>;
  /** Leaves it this share of a core, or Infinity, also after a restart. Resolves to how often it has been throttled so far. */
  limitCpu?(share: number): Promise<number>;
  /** The share that its kernel enforced under the latest limit, if that share could be read. */
  enforcedCpu?(): number | undefined;
}
