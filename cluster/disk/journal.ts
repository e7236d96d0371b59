/**
 * The journal of ext4. Changes of names and attributes join one running transaction, and are durable once it is
 * committed: by the sync of a directory, by the sync of a file that has a part in it, or after five seconds.
 */
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Attributes } from "./attributes.ts";
import type { Inode } from "./inode.ts";
import type { Names } from "./names.ts";

/** The default of the mount option `commit`. */
const COMMIT_INTERVAL: Nanos = 5 * SECOND;

/** `fsync` waits for both kinds of change. `fdatasync` waits only for "layout", without which the data cannot be read. */
export type Metadata = "attributes" | "layout";

/** Linux's flags of `open`. O_SYNC includes the bit of O_DSYNC. */
const [O_DSYNC, O_SYNC] = [0o10000, 0o4010000];

/** What each write waits for in a file that was opened with these flags; undefined if writes are not synced. */
export function syncOfWrites(flags: number): Metadata | undefined {
  return (flags & O_SYNC) === O_SYNC ? "attributes" : flags & O_DSYNC ? "layout" : undefined;
}

interface Device {
  readonly names: Names;
  readonly attributes: Attributes;
  now(): Nanos;
  /** Whether what is written to it now is durable. */
  persists(): boolean;
}

export class Journal {
  readonly #device: Device;
  /** Changes are numbered from 1. These are the latest of each file, of all files, and of those that are durable. */
  readonly #latest = { attributes: new WeakMap<Inode, number>(), layout: new WeakMap<Inode, number>() };
  #last = 0;
  #committed = 0;
  /** When the running transaction is committed without a sync. */
  #due: Nanos = Infinity;
  /** The files whose sizes `fallocate` has set in that transaction. */
  readonly #allocated = new Set<Inode>();

  constructor(device: Device) {
    this.#device = device;
  }

  /** Notes a change of a file's metadata. A write is one, since it sets the file's times. */
  touch(inode: Inode, metadata: Metadata = "attributes"): void {
    this.catchUp();
    this.#due = Math.min(this.#due, this.#device.now() + COMMIT_INTERVAL);
    this.#latest.attributes.set(inode, ++this.#last);
    if (metadata === "layout") this.#latest.layout.set(inode, this.#last);
  }

  /** Notes that `fallocate` has made a file longer. Any commit makes its size durable. */
  allocate(inode: Inode): void {
    this.touch(inode, "layout");
    this.#allocated.add(inode);
  }

  /** Whether a sync of this file or directory, if it begins now, commits the running transaction. */
  isCommittedBy(inode: Inode, waitsFor: Metadata): boolean {
    this.catchUp();
    if (inode.key !== undefined || inode.isReshaped) return true;
    return (this.#latest[waitsFor].get(inode) ?? 0) > this.#committed;
  }

  /** Begins to commit the changes so far. Returns the function that completes it. */
  beginCommit(): () => void {
    const { names, attributes } = this.#device;
    const ofAttributes = attributes.pending();
    const [changes, allocated, last] = [names.pending(undefined), [...this.#allocated], this.#last];
    const next = this.#device.now() + COMMIT_INTERVAL;
    return () => {
      if (last < this.#committed) return;
      for (const inode of allocated) if (this.#allocated.delete(inode)) inode.endSync(inode.beginSync(0, 0));
      if (changes.length > 0) names.commit(changes);
      attributes.commit(ofAttributes);
      this.#committed = last;
      this.#due = last === this.#last ? Infinity : next;
    };
  }

  /** Commits the running transaction if it is due. Only a power loss can show the difference, so no timer is needed. */
  catchUp(): void {
    if (this.#device.now() >= this.#due && this.#device.persists()) this.beginCommit()();
  }
}
