/** What a node keeps on its disk, and in which order: raft's appends, its own snapshots, and those of its leader. */
import type { DiskError, NodeRuntime } from "../../../core/runtime/runtime.ts";
import type { Index, RaftCore, Snapshot, SnapshotMeta } from "../raft/message.ts";
import { type Append, Batch } from "./batch.ts";
import { NodeLog } from "./log.ts";
import { limitsOf, type NodeOptions } from "./options.ts";
import type { Recovered } from "./recovery.ts";
import { type Reception, SnapshotFiles } from "./snapshot-file.ts";
import type { DecodedSnapshot, SnapshotSource } from "./snapshot-format.ts";
import type { State } from "./state.ts";
import { Wal } from "./wal.ts";

/** The data of a snapshot that has come in, as raft passes it on. */
export type Received = DecodedSnapshot & { readonly reception: Reception };

/** Longer than what a disk writes at once, so that other work comes in between. */
const DEFAULT_SNAPSHOT_CHUNK_BYTES = 1 << 19;
/** A store above this is not written again before the log has grown by half of its size. */
const LARGE_STORE_BYTES = 16 << 20;

export interface StorageHost {
  readonly state: State;
  /** Raft reads the log when it is created, so it comes later. */
  raft(): RaftCore;
  readonly durable: (append: Append) => void;
}

export class NodeStorage {
  /** The durable log, as raft reads it. */
  readonly log: NodeLog;
  readonly #runtime: NodeRuntime;
  readonly #options: NodeOptions;
  readonly #host: StorageHost;
  readonly #wal: Wal;
  readonly #snapshots: SnapshotFiles;
  readonly #chunkBytes: number;
  readonly #catchUpBytes: number;
  /** A snapshot of this member's own is not durable yet. */
  #saving = false;
  /** A snapshot that has come in, until raft has taken it or not. */
  #arrived: Reception | undefined;
  /** Appends that wait until the incoming snapshot of the first one is saved. */
  readonly #held: Append[] = [];

  constructor(runtime: NodeRuntime, options: NodeOptions, recovered: Recovered, host: StorageHost) {
    const { clusterId, member, segmentBytes, bug } = options;
    this.#runtime = runtime;
    this.#options = options;
    this.#host = host;
    const failed = (error: DiskError) => {
      // A disk that fails or is full says EIO or ENOSPC; a file that is not there is a mistake of ours.
      if (error.code !== "EIO" && error.code !== "ENOSPC") throw error;
      runtime.exit(`disk failure: ${error.message}`);
    };
    this.log = new NodeLog(recovered.snapshot?.meta, () => this.stateNow());
    this.log.append(recovered.entries);
    this.#wal = new Wal(
      runtime.disk,
      { clusterId, member, segmentBytes, bug, trace: (kind, detail) => runtime.trace(kind, detail), failed },
      recovered.contents,
    );
    this.#chunkBytes = options.snapshotChunkBytes ?? DEFAULT_SNAPSHOT_CHUNK_BYTES;
    this.#catchUpBytes = limitsOf(options).catchUpBytes;
    this.#snapshots = new SnapshotFiles(runtime.disk, {
      chunkBytes: this.#chunkBytes,
      store: { bug },
      maxBytes: options.maxStateBytes,
      failed,
    });
  }

  get incarnation(): number {
    return this.#wal.incarnation;
  }

  get durableIndex(): Index {
    return this.#wal.syncedIndex;
  }

  /** Calls `opened` once what was recovered is durable. */
  open({ contents, snapshot, unsaved }: Recovered, opened: () => void): void {
    const openLog = () =>
      this.#wal.open(contents, () => {
        // A node in a crash loop may never finish a snapshot, and each attempt would leave a copy of its state.
        this.#snapshots.keepOnly(
          contents.markers.filter(({ index }) => index >= (snapshot?.meta.index ?? 0)),
        );
        opened();
      });
    if (snapshot === undefined || !unsaved) openLog();
    else {
      const chunks = snapshot.store.snapshot(this.#chunkBytes);
      this.#snapshots.save({ ...snapshot, chunks }, openLog);
    }
  }

  // Appends

  persist(append: Append): void {
    if (append.snapshot !== undefined) this.#arrived = undefined;
    if (this.#held.length === 0 && append.snapshot === undefined) this.#write(append);
    else if (this.#held.push(append) === 1) this.#saveHeld();
  }

  /** Saves the snapshot of the first held append, then writes all up to the next one with a snapshot. */
  #saveHeld(): void {
    const snapshot = this.#held[0]?.snapshot;
    if (snapshot === undefined) return;
    this.#snapshots.adopt((snapshot.data as Received).reception, snapshot.meta, () => {
      do {
        this.#write(this.#held.shift() as Append);
      } while (this.#held.length > 0 && this.#held[0]?.snapshot === undefined);
      this.#saveHeld();
    });
  }

  #write(append: Append): void {
    const { hard, entries, snapshot } = append;
    const { bug, observer } = this.#options;
    const { durable } = this.#host;
    const early = bug === "single-node-replies-early" && this.#host.raft().configuration.voters.length === 1;
    if (early) durable(append);
    this.#wal.append(hard, entries, snapshot?.meta, new Batch(append, observer, early ? () => {} : durable));
  }

  // Snapshots of the leader's

  /** Undefined while another is being saved. */
  receive(): Reception | undefined {
    return this.#held.length > 0 ? undefined : this.#snapshots.receive();
  }

  /** All of it has come in. Gives it as raft takes it. */
  arrived(reception: Reception, snapshot: DecodedSnapshot): Snapshot {
    const data: Received = { ...snapshot, reception };
    this.#arrived = reception;
    return { meta: data.meta, data };
  }

  discard(reception: Reception): void {
    this.#snapshots.discard(reception);
  }

  /** Discards the snapshot that has arrived, if raft had no use for it. */
  discardUnused(): void {
    const reception = this.#arrived;
    if (reception === undefined || this.#host.raft().hasReady()) return;
    this.#arrived = undefined;
    this.#snapshots.discard(reception);
  }

  /** Removes the files that a durable snapshot replaces. */
  release(index: Index): void {
    this.#snapshots.removeBefore(index);
    this.#wal.release(index);
  }

  // Snapshots of its own

  /** The state up to the last entry applied, for whoever wants to keep or send it. */
  stateNow(): SnapshotSource {
    const { applied, membership, store } = this.#host.state;
    const index = this.#options.bug === "snapshot-index-behind" ? applied - 1 : applied;
    const term = this.log.term(index);
    if (term === undefined) throw new RangeError(`there is no entry ${index} to take a snapshot at`);
    return {
      meta: { index, term, configuration: this.#host.raft().configuration },
      members: membership.list(),
      chunks: store.snapshot(this.#chunkBytes),
    };
  }

  snapshotIfDue(): void {
    if (!this.#saving && this.#isSnapshotDue()) this.takeSnapshot();
  }

  /** Does nothing while a snapshot is being saved. */
  takeSnapshot(): void {
    if (this.#saving || this.#held.length > 0) return;
    this.#saving = true;
    const { state } = this.#host;
    const source = this.stateNow();
    const { meta } = source;
    state.snapshotIndex = state.applied;
    this.#runtime.trace("snapshot-begun", { index: state.applied });
    state.appliedBytes = 0;
    this.log.keepSnapshot(meta.index, meta.configuration, undefined);
    this.#snapshots.save(source, () => {
      // The log learns of a snapshot when it is durable; only then may what it replaces go.
      this.#wal.append(undefined, [], meta, { durable: () => this.#saved(meta) });
    });
  }

  /** A large state takes longer to write than the entries since: then their bytes decide, and not their number. */
  #isSnapshotDue(): boolean {
    const { store, applied, appliedBytes, snapshotIndex } = this.#host.state;
    const size = store.approximateBytes();
    if (appliedBytes >= Math.max(this.#catchUpBytes, size / 2)) return true;
    return size < LARGE_STORE_BYTES && applied - snapshotIndex >= this.#options.snapshotEvery;
  }

  #saved({ index }: SnapshotMeta): void {
    const { bug, catchUpEntries } = this.#options;
    const raft = this.#host.raft();
    this.#saving = bug === "snapshot-once";
    this.#runtime.trace("snapshot-saved", { index });
    this.release(index);
    // Whoever is being sent a snapshot goes on from there: without the entries since, it would need the next, forever.
    if (raft.status().progress.some(({ state }) => state === "snapshot")) return;
    const keepFrom = this.log.indexBehind(index, catchUpEntries, this.#catchUpBytes);
    if (keepFrom < this.log.firstIndex) return;
    if (bug === "log-never-truncated" && raft.role !== "leader") return;
    this.log.compact(keepFrom);
    this.#runtime.trace("compacted", { index: keepFrom });
  }
}
