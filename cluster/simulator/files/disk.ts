/** A drive whose requests take virtual time. */
import type { DiskFault } from "../../../core/cluster.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import {
  type Disk,
  DiskError,
  type DiskErrorCode,
  type DiskFile,
  type Done,
  MICROSECOND,
} from "../../../core/runtime/runtime.ts";
import type { PendingSync } from "../../disk/contents.ts";
import { callerOf, type DiskLoss, Drive, type SyncCaller } from "../../disk/drive.ts";
import { DiskHealth } from "../../disk/health.ts";
import { Inode } from "../../disk/inode.ts";
import type { Metadata } from "../../disk/journal.ts";
import { drawSyncLatency, type SyncLatency, USUAL_STALLS } from "../../disk/latency.ts";
import { parentOf } from "../../disk/names.ts";
import type { EventHandler, Lane } from "../world/agenda.ts";
import type { Actor, World } from "../world/world.ts";

export interface DiskOptions extends Partial<SyncLatency> {
  /** Time of a change that only reaches the page cache. */
  readonly cacheLatency?: Nanos;
  /** Called for each request that takes longer than `USUAL_SYNC` mean syncs. */
  readonly late?: (delay: Nanos) => void;
}

/** A sync counts as late after this many times the mean. */
export const USUAL_SYNC = 5;

/** The files of a disk where programs reach them, if that is not the disk itself. */
interface DiskCopy {
  /** Gives the disk what was written through mappings. */
  catchUp(): void;
  beforePowerLoss(): void;
  /** `corrupt` changes the disk's files that have `part` in their paths. */
  rot(part: string, corrupt: () => void): void;
}

export interface SyncRequest {
  readonly waitsFor: Metadata;
  /** `sync` has none, and so uses up no error. */
  readonly caller?: SyncCaller | undefined;
  /** Only the pages with bytes in [from, to). */
  readonly from?: number;
  readonly to?: number;
}

export class SimulatedDisk extends Drive {
  readonly health = new DiskHealth();
  copy: DiskCopy | undefined;
  /** Is called before a fault is injected, and with "loss" before the disk is wiped. */
  onFault: ((kind: DiskFault["kind"]) => void) | undefined;
  readonly #world: World;
  readonly #lane: Lane;
  readonly #random: Random;
  readonly #options: Required<DiskOptions>;
  #directoryReady: Nanos = 0;
  #listeners: readonly ((path: string, from: number, to: number) => void)[] = [];

  constructor(world: World, lane: Lane, random: Random, options: DiskOptions = {}) {
    super(random, () => world.now);
    this.#world = world;
    this.#lane = lane;
    this.#random = random;
    this.#options = {
      syncLatency: options.syncLatency ?? 200 * MICROSECOND,
      stallProbability: options.stallProbability ?? USUAL_STALLS.stallProbability,
      stall: options.stall ?? USUAL_STALLS.stall,
      isSteady: options.isSteady ?? false,
      cacheLatency: options.cacheLatency ?? 2 * MICROSECOND,
      late: options.late ?? (() => {}),
    };
  }

  /** The disk as one incarnation sees it: inert once that is dead. */
  mount(actor: Actor): Disk {
    return new MountedDisk(this, actor);
  }

  /** Bytes of a file that no power loss can take or change; undefined if it may be gone altogether. */
  durable(path: string): Uint8Array | undefined {
    return this.names.durable(path)?.durable();
  }

  /** Calls `listener` when a sync has made bytes [from, to) of a file durable. Returns a function that unsubscribes. */
  onDurable(listener: (path: string, from: number, to: number) => void): () => void {
    this.#listeners = [...this.#listeners, listener];
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== listener);
    };
  }

  override apply(fault: DiskFault): Json {
    if (fault.kind !== "loss") this.onFault?.(fault.kind);
    return super.apply(fault);
  }

  override endFaults(): { readonly [effect: string]: number } {
    const effects = super.endFaults();
    this.health.healed(effects);
    return effects;
  }

  override heal(only?: readonly DiskFault[]): { readonly [effect: string]: number } {
    const effects = super.heal(only);
    this.health.healed(effects, only);
    return effects;
  }

  override wipe(): void {
    this.onFault?.("loss");
    super.wipe();
  }

  get faulty(): boolean {
    return this.faults.inForce;
  }

  /** The page cache stays. Syncs in flight count as not done, which is the worst case. */
  processEnded(): void {
    for (const inode of this.names.inodes()) {
      inode.unreported = undefined;
      inode.abandonSyncs();
    }
  }

  protected override changeFiles<Result>(part: string, change: () => Result): Result {
    if (this.copy === undefined) return change();
    let result: Result | undefined;
    this.copy.rot(part, () => {
      result = change();
    });
    return result as Result;
  }

  override writeBack(): void {
    this.copy?.catchUp();
    super.writeBack();
  }

  powerOff(): DiskLoss {
    this.copy?.beforePowerLoss();
    const loss = this.losePower();
    this.restart();
    return loss;
  }

  list(directory: string): string[] {
    return this.names.list(directory);
  }

  exists(path: string): boolean {
    return this.names.get(path) !== undefined || this.names.hasDirectory(path);
  }

  read(path: string, from = 0, length = Number.POSITIVE_INFINITY): Uint8Array {
    const inode = this.names.get(path);
    if (inode === undefined) throw new DiskError("ENOENT", path);
    if (this.faults.fails()) throw new DiskError("EIO", path);
    return inode.read(from, length);
  }

  makeDirectory(path: string): void {
    this.names.makeDirectories(path);
  }

  open(path: string): Inode {
    const known = this.names.get(path);
    if (this.faults.fails()) throw new DiskError("EIO", path);
    if (known !== undefined) return known;
    if (!this.names.hasDirectory(parentOf(path))) throw new DiskError("ENOENT", parentOf(path));
    if (this.faults.isFull()) throw new DiskError("ENOSPC", path);
    const inode = new Inode(path);
    this.names.change({ from: undefined, to: path, inode });
    return inode;
  }

  append(inode: Inode, bytes: Uint8Array, actor: Actor, done: Done | undefined): void {
    const error = this.faults.isFull() ? "ENOSPC" : this.faults.fails() ? "EIO" : undefined;
    if (error === undefined) inode.append(bytes);
    else if (done === undefined) inode.unreported = error;
    if (done !== undefined) this.#completeOn(inode, this.#cacheTime(), actor, done, error);
  }

  overwrite(inode: Inode, position: number, bytes: Uint8Array): void {
    if (this.faults.fails()) inode.unreported = "EIO";
    else if (position + bytes.length > inode.size)
      throw new RangeError(`${inode.path} has only ${inode.size} bytes`);
    else inode.write(position, bytes);
  }

  truncate(inode: Inode, size: number, actor: Actor, done: Done | undefined): void {
    const error = this.faults.fails() ? "EIO" : undefined;
    if (error === undefined) inode.truncate(size);
    else if (done === undefined) inode.unreported = error;
    if (done !== undefined) this.#completeOn(inode, this.#cacheTime(), actor, done, error);
  }

  sync(inode: Inode, caller: SyncCaller, actor: Actor, done: Done): void {
    const time = this.#syncTime();
    let error: DiskErrorCode | undefined = inode.unreported;
    inode.unreported = undefined;
    if (error === undefined && this.syncFails([inode], caller, true)) error = "EIO";
    if (error !== undefined || this.faults.lies()) {
      this.#completeOn(inode, time, actor, done, error);
      return;
    }
    const completion = new SyncCompletion(this, inode, inode.beginSync(), actor, done);
    this.#world.at(this.#orderedOn(inode, time), this.#lane, completion);
  }

  /** Called when a sync completes while the process that requested it is alive. */
  synced(inode: Inode, sync: PendingSync): void {
    inode.endSync(sync);
    for (const listener of this.#listeners) listener(inode.path, sync.from, sync.size);
  }

  rename(from: string, to: string, actor: Actor, done: Done): void {
    const inode = this.names.get(from);
    const error =
      inode === undefined || !this.names.hasDirectory(parentOf(to))
        ? "ENOENT"
        : this.faults.fails()
          ? "EIO"
          : undefined;
    if (inode !== undefined && error === undefined) this.names.change({ from, to, inode });
    this.#complete(this.#directoryTime(this.#cacheTime()), actor, done, error, from);
  }

  remove(path: string, actor: Actor, done: Done): void {
    const inode = this.names.get(path);
    const error = inode === undefined ? "ENOENT" : this.faults.fails() ? "EIO" : undefined;
    if (inode !== undefined && error === undefined) this.names.change({ from: path, to: undefined, inode });
    this.#complete(this.#directoryTime(this.#cacheTime()), actor, done, error, path);
  }

  syncDirectory(path: string, actor: Actor, done: Done): void {
    const time = this.#directoryTime(this.#syncTime());
    const error = this.faults.syncFailsOnce() || this.faults.fails() ? "EIO" : undefined;
    if (error !== undefined || this.faults.lies()) {
      this.#complete(time, actor, done, error, path);
      return;
    }
    const covered = this.names.pending(path);
    this.#schedule(time, () => {
      if (!actor.alive) return;
      this.names.commit(covered);
      actor.run(done);
    });
  }

  /** Begins a sync of files and directories, for a caller that waits by itself. One that fails has no `complete`. */
  startSync(
    inodes: readonly Inode[],
    { waitsFor, caller, from, to }: SyncRequest,
  ): { readonly latency: Nanos; complete?(): void } {
    const latency = this.#syncTime() - this.#world.now;
    if (this.syncFails(inodes, caller, false)) return { latency };
    if (this.faults.lies()) return { latency, complete() {} };
    const commit = this.beginCommit(inodes, waitsFor);
    const syncs = inodes.map((inode) => [inode, inode.beginSync(from, to)] as const);
    const complete = (): void => {
      for (const [inode, sync] of syncs) this.synced(inode, sync);
      commit?.();
    };
    return { latency, complete };
  }

  // The methods below take no time and throw DiskError. They serve programs that make blocking calls.

  /** Unlike `slowness`, this does not count as an effect of the fault. */
  get isSlow(): boolean {
    return this.faults.isSlow;
  }

  /** How much longer than usual a write takes that bypasses the page cache. */
  slowness(): Nanos {
    return this.faults.slowness();
  }

  mayFail(request: "read" | "change" | "grow"): void {
    if (request === "grow" && this.faults.isFull()) throw new DiskError("ENOSPC", request);
    if (this.faults.fails()) throw new DiskError("EIO", request);
  }

  syncNow(inode: Inode, caller: SyncCaller): void {
    if (this.syncFails([inode], caller, true)) throw new DiskError("EIO", inode.path);
    if (this.faults.lies()) return;
    // This sync covers those that are in flight.
    inode.abandonSyncs();
    this.synced(inode, inode.beginSync());
  }

  /** Completes what `beginCommit` has returned, unless the disk lies. */
  endCommit(commit: (() => void) | undefined): void {
    if (commit !== undefined && !this.faults.lies()) commit();
  }

  #completeOn(inode: Inode, time: Nanos, actor: Actor, done: Done, error: DiskErrorCode | undefined): void {
    this.#complete(this.#orderedOn(inode, time), actor, done, error, inode.path);
  }

  #complete(time: Nanos, actor: Actor, done: Done, error: DiskErrorCode | undefined, what: string): void {
    const failure = error === undefined ? undefined : new DiskError(error, what);
    this.#schedule(time, () => actor.run(() => done(failure)));
  }

  #schedule(time: Nanos, fire: () => void): void {
    this.#world.at(time, this.#lane, { kind: "disk", fire });
  }

  /** Completions of one file come in the order of the requests. */
  #orderedOn(inode: Inode, time: Nanos): Nanos {
    if (time > inode.ready) inode.ready = time;
    return inode.ready;
  }

  #directoryTime(time: Nanos): Nanos {
    if (time > this.#directoryReady) this.#directoryReady = time;
    return this.#directoryReady;
  }

  #cacheTime(): Nanos {
    return this.#after(this.#options.cacheLatency);
  }

  #syncTime(): Nanos {
    return this.#after(drawSyncLatency(this.#random, this.#options) + this.faults.slowness());
  }

  #after(latency: Nanos): Nanos {
    if (latency > USUAL_SYNC * this.#options.syncLatency) this.#options.late(latency);
    return this.#world.now + latency;
  }
}

/** The event at which a sync that does not fail is complete. */
class SyncCompletion implements EventHandler {
  readonly kind = "disk";
  readonly #disk: SimulatedDisk;
  readonly #inode: Inode;
  readonly #sync: PendingSync;
  readonly #actor: Actor;
  readonly #done: Done;

  constructor(disk: SimulatedDisk, inode: Inode, sync: PendingSync, actor: Actor, done: Done) {
    this.#disk = disk;
    this.#inode = inode;
    this.#sync = sync;
    this.#actor = actor;
    this.#done = done;
  }

  fire(): void {
    if (!this.#actor.alive) return;
    this.#disk.synced(this.#inode, this.#sync);
    this.#actor.run(this.#done);
  }
}

class MountedDisk implements Disk {
  readonly #disk: SimulatedDisk;
  readonly #actor: Actor;

  constructor(disk: SimulatedDisk, actor: Actor) {
    this.#disk = disk;
    this.#actor = actor;
  }

  list(directory: string): string[] {
    return this.#disk.list(directory);
  }

  read(path: string, from?: number, length?: number): Uint8Array {
    return this.#disk.read(path, from, length);
  }

  exists(path: string): boolean {
    return this.#disk.exists(path);
  }

  makeDirectory(path: string): void {
    if (this.#actor.alive) this.#disk.makeDirectory(path);
  }

  open(path: string): DiskFile {
    const inode = this.#actor.alive ? this.#disk.open(path) : new Inode(path);
    return new OpenFile(this.#disk, inode, this.#actor);
  }

  rename(from: string, to: string, done: Done): void {
    if (this.#actor.alive) this.#disk.rename(from, to, this.#actor, done);
  }

  remove(path: string, done: Done): void {
    if (this.#actor.alive) this.#disk.remove(path, this.#actor, done);
  }

  syncDirectory(path: string, done: Done): void {
    if (this.#actor.alive) this.#disk.syncDirectory(path, this.#actor, done);
  }
}

class OpenFile implements DiskFile {
  readonly #disk: SimulatedDisk;
  readonly #inode: Inode;
  readonly #actor: Actor;
  readonly #caller: SyncCaller;
  #open = true;

  constructor(disk: SimulatedDisk, inode: Inode, actor: Actor) {
    this.#disk = disk;
    this.#inode = inode;
    this.#actor = actor;
    this.#caller = callerOf(inode);
  }

  get path(): string {
    return this.#inode.path;
  }

  get size(): number {
    return this.#inode.size;
  }

  append(bytes: Uint8Array, done?: Done): void {
    if (this.#usable()) this.#disk.append(this.#inode, bytes, this.#actor, done);
  }

  overwrite(position: number, bytes: Uint8Array): void {
    if (this.#usable()) this.#disk.overwrite(this.#inode, position, bytes);
  }

  truncate(size: number, done?: Done): void {
    if (this.#usable()) this.#disk.truncate(this.#inode, size, this.#actor, done);
  }

  sync(done: Done): void {
    if (this.#usable()) this.#disk.sync(this.#inode, this.#caller, this.#actor, done);
  }

  close(): void {
    this.#open = false;
  }

  /** A use after `close` is an error in the node. */
  #usable(): boolean {
    if (!this.#actor.alive) return false;
    if (!this.#open) throw new Error(`${this.#inode.path} is closed`);
    return true;
  }
}
