/** What a node is started with. */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { MemberId } from "../raft/message.ts";
import type { NodeObserver, ProgressObserver } from "./observer.ts";

/** What keeps a node's memory and its turns bounded. Only tests change them, to reach them. */
export interface Limits {
  /** Of the log that is kept for members that are behind, and of what is applied between two snapshots. */
  readonly catchUpBytes: number;
  /** Of the entries in an append, a forwarded proposal or a batch to apply, roughly. A larger entry goes alone. */
  readonly maxBytesPerMessage: number;
  /** Above this, a leader refuses proposals. */
  readonly maxUncommittedBytes: number;
  /** Above this, any member refuses proposals. */
  readonly maxUnappliedEntries: number;
  /** Entries after which other events come first: a member that comes back may have a long log to apply. */
  readonly maxAppliedPerTurn: number;
}

export const DEFAULT_LIMITS: Limits = {
  catchUpBytes: 64 << 20,
  maxBytesPerMessage: 1 << 20,
  maxUncommittedBytes: 64 << 20,
  maxUnappliedEntries: 5000,
  maxAppliedPerTurn: 2000,
};

/** Those of `settings`, and the default for any that it lacks. */
export function limitsOf(settings: Partial<Limits>): Limits {
  const { catchUpBytes, maxBytesPerMessage, maxUncommittedBytes, maxUnappliedEntries, maxAppliedPerTurn } = {
    ...DEFAULT_LIMITS,
    ...settings,
  };
  return { catchUpBytes, maxBytesPerMessage, maxUncommittedBytes, maxUnappliedEntries, maxAppliedPerTurn };
}

export interface NodeOptions extends Partial<Limits> {
  readonly clusterId: number;
  readonly member: MemberId;
  /** The founders of the cluster, this one included; empty if it joins. */
  readonly members: readonly { readonly id: MemberId; readonly node: NodeId; readonly learner?: boolean }[];
  /** Whether the cluster exists already, so that an empty disk means to learn from the others. */
  readonly join: boolean;
  /** Whether a test has destroyed durable data. A log that contradicts the cluster then makes the node exit, and is no crash. */
  readonly hasLostData?: () => boolean;
  readonly tick: Nanos;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly readMode: "safe" | "lease";
  /** Entries applied between two snapshots. */
  readonly snapshotEvery: number;
  /** Length of the pieces that a snapshot is written, sent and read in, roughly; half a MiB by default. */
  readonly snapshotChunkBytes?: number;
  /** Entries before the newest snapshot that are kept for members that are behind. */
  readonly catchUpEntries: number;
  readonly maxEntriesPerMessage: number;
  readonly maxInflightMessages: number;
  readonly segmentBytes: number;
  readonly requestTimeout: Nanos;
  readonly peerTransport: "stream" | "datagram";
  readonly watchMaxEvents: number;
  /** Messages that wait for a client above which its watches are paused; 64 by default. */
  readonly watchBuffer?: number;
  /** Ticks between progress notifications of an idle watch; 10 by default. */
  readonly progressTicks?: number;
  /** Time between two batches for watches that are behind. By default, and with 0, they catch up at once. */
  readonly watchSyncInterval?: Nanos;
  readonly leaseCheckpoints: boolean;
  /** Time between two checkpoints of a lease; 5 minutes by default. */
  readonly leaseCheckpointInterval?: Nanos;
  /** Whether compacting and all requests on leases need permissions; true by default. */
  readonly strictPermissions?: boolean;
  /** Operations of a transaction at most; 128 by default, as in etcd. */
  readonly maxTxnOps?: number;
  /** Bytes of a request at most; one and a half MiB by default, as in etcd. */
  readonly maxRequestBytes?: number;
  /** Bytes of the store above which the member raises an alarm; none by default. */
  readonly quotaBytes?: number;
  /** Bytes of a state that this member takes from another at most; any by default. */
  readonly maxStateBytes?: number;
  /** Name of a planted bug, or "". */
  readonly bug: string;
  readonly observer?: NodeObserver;
  readonly progress?: ProgressObserver;
  /** Called once, when the node has recovered and takes part. */
  readonly started?: () => void;
}
