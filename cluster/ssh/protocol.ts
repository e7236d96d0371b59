/** What the tester and the agent on a host ask of each other. */

import type { Ability, Clocks, LinkFault } from "../../core/cluster.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import type { Starvation } from "../../core/runner/starvation.ts";
import type { Member, NodeDisks } from "../real/machines.ts";
import type { DiskSettings } from "../real/storage/disk-settings.ts";
import type { Launch, MemberSpec } from "../services/launch.ts";
import type { Receiver } from "./transfer.ts";

/** All that stays on a host: Node if it had none, and large files, by their hash. */
export const CACHE = "/var/cache/faultline";
/** What a line begins with that a host writes before the channel opens. */
export const SAYS = "faultline-host: ";

export type Pairs = readonly (readonly [from: NodeId, to: NodeId])[];
type Effects = { readonly [effect: string]: number };

export interface Survey {
  /** The path of its Node, and that one's version. */
  readonly node: string;
  readonly version: string;
  /** Its IPv4 addresses. */
  readonly addresses: readonly string[];
  /** Why it can run no node. */
  readonly unfit: string | undefined;
  readonly lacks: { readonly [ability in Ability]?: string | undefined };
  /** Why its nodes cannot reach those of other hosts. */
  readonly lacksOverlay: string | undefined;
  /** Why it cannot fully control a node that runs as another user than root. */
  readonly lacksUsers: string | undefined;
}

/** The run that has taken a host. */
export interface Holder {
  readonly run: string;
  /** For people: the machine and process of the tester. */
  readonly tester: string;
}

/** A file of the tester, by its absolute path there. */
export type Entry = { readonly path: string } & (
  | { readonly hash: string; readonly size: number; readonly mode: number }
  | { readonly link: string }
  | { readonly isFolder: true }
);

export interface Layout {
  /** The first three bytes of the nodes' addresses. */
  readonly network: string;
  /** The nodes of the cluster, and those of this host. */
  readonly nodes: readonly NodeId[];
  readonly local: readonly NodeId[];
  readonly hasNames: boolean;
  /** The other hosts. */
  readonly peers: readonly string[];
  readonly udpPort: number;
  /** Tells this run's packets from others. */
  readonly run: string;
  readonly disks: DiskSettings | undefined;
  readonly losesPower: boolean;
  /** Where a program runs that has no directory of its own. */
  readonly cwd: string | undefined;
}

/** Before any node runs. */
export interface HostCalls extends Receiver {
  survey(): Survey;
  /** Takes the host, and answers `findPeers` from then on. Returns the holder if it is taken. */
  claim(holder: Holder, udpPort: number): Promise<Holder | undefined>;
  /** For each other host the one of its addresses that answers, or null. */
  findPeers(
    peers: readonly { readonly mark: string; readonly addresses: readonly string[] }[],
  ): Promise<(string | null)[]>;
  /** Returns the paths that do not exist. */
  missing(paths: readonly string[]): string[];
  /** Returns what is put before the tester's paths, and the files that have to be sent. Then `settle` is due. */
  expect(entries: readonly Entry[]): Promise<{ readonly root: string; readonly wanted: readonly string[] }>;
  settle(): Promise<void>;
  /** Throws UsageError if the host lacks a program or the user. */
  check(
    service: { readonly label: string; readonly install: string | undefined },
    launch: Launch,
    directory: string,
  ): void;
  output(command: readonly string[]): Promise<string>;
  /** Makes the network and the disks. Returns the directory of each local node. */
  build(layout: Layout): Promise<{ readonly [node: NodeId]: string }>;
  /** No node runs, and the tester may be silent for long: it is reading files for `expect`, or checking the history. */
  rest(): void;
  close(): Promise<void>;
}

/** After `build`. */
export interface NodeCalls extends Clocks, Omit<NodeDisks, "refusals"> {
  start(spec: MemberSpec, launch: Launch): Promise<Json>;
  signal(node: NodeId, action: "kill" | "stop" | "pause" | "resume"): Promise<Json>;
  exec(node: NodeId, command: readonly string[], timeoutMs: number): Promise<void>;
  assertions(node: NodeId): Promise<string>;
  journal(node: NodeId): Promise<string>;
  /** Returns the number of the fault. */
  injectLinks(pairs: Pairs, fault: LinkFault): Promise<number>;
  healLinks(fault: number): Promise<Effects>;
  /** Resets a node's connections with one other end, or with all. */
  hangUp(node: NodeId, other: NodeId | null): Promise<number>;
  peersOf(node: NodeId, others: readonly NodeId[]): Promise<readonly NodeId[]>;
  wipe(node: NodeId): Promise<void>;
  /** Takes what was sent under the node's name for its data. */
  replace(node: NodeId): Promise<void>;
  /** Sends its data. */
  keep(node: NodeId): Promise<void>;
}

export interface TesterCalls extends Receiver {
  remark(text: string): void;
  /** The node's disk has refused an operation that a real disk performs. */
  refused(node: NodeId, operation: string): void;
  log(node: NodeId, bytes: Buffer): void;
  state(node: NodeId, state: Member["state"]): void;
  ended(node: NodeId, how: number | string): void;
  starved(starvation: Starvation): void;
}
