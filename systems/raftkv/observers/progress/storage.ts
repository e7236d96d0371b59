/** A node takes its snapshots, and drops what they replace: entries in memory, segments of the log, older snapshots. */

import type { ClusterEvent } from "../../../../core/cluster.ts";
import type { Disk } from "../../../../core/runtime/runtime.ts";
import { seconds } from "../../../../core/runtime/runtime.ts";
import { SNAPSHOT_DIRECTORY } from "../../node/snapshot-file.ts";
import { WAL_DIRECTORY } from "../../node/wal.ts";
import type { Index } from "../../raft/message.ts";
import { type Context, type Subject, Wait } from "./subject.ts";

/** Above this, bytes decide when a snapshot is due, and not entries. */
const LARGE_STORE_BYTES = 16 << 20;
/** Files are removed in the background: so many snapshots may be saved before that has to show. */
const PATIENCE = 4;

export class StorageRules {
  readonly #context: Context;
  readonly #subject: Subject;
  readonly #disk: Pick<Disk, "list">;
  #saving = false;
  readonly #save = new Wait();
  /** The applied index when it last could not take a snapshot. */
  #idleAt: Index | undefined;
  /** The snapshot that was just saved, if the log can be truncated. */
  #saved: Index | undefined;
  /** The oldest segment, and how many snapshots have made it useless. */
  #oldest = { name: "", useless: 0 };

  constructor(context: Context, subject: Subject, disk: Pick<Disk, "list">) {
    this.#context = context;
    this.#subject = subject;
    this.#disk = disk;
  }

  event({ kind, detail }: ClusterEvent): void {
    if (kind === "snapshot-begun") this.#saving = true;
    if (kind !== "snapshot-saved") return;
    const { raft, applied } = this.#subject.node;
    const index = Number(detail.index);
    this.#saving = false;
    this.#idleAt = applied;
    // A member that is being sent a snapshot needs the entries after it.
    if (raft.status().progress.every(({ state }) => state !== "snapshot")) this.#saved = index;
    this.#checkFiles(index);
  }

  sample(isCalm: boolean): void {
    const { name, node } = this.#subject;
    const { options, calm, bounds, report } = this.#context;
    const { applied, snapshotIndex, log, store } = node;
    if (this.#saved !== undefined && log.firstIndex < this.#saved - options.catchUpEntries)
      report(
        "log not truncated",
        `${name} has saved a snapshot at index ${this.#saved}, and still holds its log from ${log.firstIndex} on; catchUpEntries is ${options.catchUpEntries}.`,
      );
    this.#saved = undefined;
    const waited = this.#save.elapsed(
      this.#saving && isCalm ? snapshotIndex : undefined,
      calm.now(),
      calm.since,
    );
    if (waited > bounds.replication && waited > bounds.snapshot(store))
      report(
        "missing snapshot",
        `${name} has not finished its snapshot at index ${snapshotIndex} in ${seconds(waited)} without faults.`,
      );
    if (this.#idleAt === undefined || this.#saving || node.raft.commit > applied) this.#idleAt = applied;
    const isDue = applied > this.#idleAt && applied - snapshotIndex > options.snapshotEvery;
    if (isDue && store.approximateBytes() < LARGE_STORE_BYTES / 2)
      report(
        "missing snapshot",
        `${name} has applied ${applied - snapshotIndex} entries since its last snapshot, and takes none; snapshotEvery is ${options.snapshotEvery}.`,
      );
  }

  #checkFiles(index: Index): void {
    const { name } = this.#subject;
    const { report } = this.#context;
    const snapshots = this.#disk.list(SNAPSHOT_DIRECTORY).length;
    if (snapshots > 2 * PATIENCE)
      report("resource leak", `${name} keeps ${snapshots} snapshot files, and needs one.`);
    const [oldest = "", next] = this.#disk.list(WAL_DIRECTORY).filter((file) => file.endsWith(".wal"));
    if (oldest !== this.#oldest.name) this.#oldest = { name: oldest, useless: 0 };
    // A segment is named after its number and its first index.
    const isUseless = next !== undefined && Number.parseInt(next.split("-")[1] ?? "", 10) <= index;
    if (isUseless && ++this.#oldest.useless > PATIENCE)
      report(
        "log not truncated",
        `${name} keeps the segment ${oldest}, although ${PATIENCE} snapshots have replaced its entries.`,
      );
  }
}
