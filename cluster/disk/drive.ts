/**
 * A disk with a page cache, for the simulator and for FUSE. Everything written is visible at once and lost with the
 * power unless synced: of the unsynced 4 KiB pages a random subset survives, torn at sectors of 512 bytes, and so does
 * a subset of the unsynced changes of names. After the models in FoundationDB (AsyncFileNonDurable) and Pillai et al.,
 * "All File Systems Are Not Created Equal", OSDI 2014.
 */

import { isLasting } from "../../core/cluster/lasting-faults.ts";
import type { DiskFault } from "../../core/cluster.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { Attributes } from "./attributes.ts";
import { codeCacheOf } from "./code-caches.ts";
import { PAGE } from "./contents.ts";
import { type Damage, damageOne } from "./damage.ts";
import { DiskFaults } from "./faults.ts";
import type { Inode } from "./inode.ts";
import { Journal, type Metadata } from "./journal.ts";
import { Names } from "./names.ts";
import { type ErrorCursor, WriteErrors } from "./write-errors.ts";

/** What a power loss took; torn pages survived in part. A type, so that it is also Json. */
export type DiskLoss = {
  readonly lostPages: number;
  readonly tornPages: number;
  readonly lostNames: number;
  /** The files that lost or tore a page. */
  readonly files: readonly string[];
  /** The files that have lost their names, and with them all that they held. */
  readonly gone: readonly string[];
  /** The tools whose caches of compiled code were not durable, and were kept whole. */
  readonly spared?: readonly string[];
};

/** The open file description through which a sync is requested. */
export interface SyncCaller {
  /** The disk itself, for `syncfs`. */
  readonly file: Inode | Drive;
  readonly cursor: ErrorCursor;
}

/** A description of the file that is opened now. */
export function callerOf(file: Inode | Drive): SyncCaller {
  return { file, cursor: file.writeErrors.cursor() };
}

export class Drive {
  names = this.#newNames();
  /** Without one, a name is durable only once its directory is synced, which is all that POSIX guarantees. */
  journal: Journal | undefined;
  /** Those of all files, which `syncfs` returns. */
  writeErrors = new WriteErrors();
  protected readonly faults: DiskFaults;
  readonly #random: Random;
  readonly #now: () => Nanos;
  #isPowered = true;
  #damages: Damage[] = [];
  readonly #attributes: Attributes;

  constructor(random: Random, now: () => Nanos) {
    this.#random = random.fork("chaos");
    this.#now = now;
    this.faults = new DiskFaults(this.#random);
    this.#attributes = new Attributes(random.fork("attributes"));
  }

  /** Makes it an ext4, unless it is one. */
  useJournal(): void {
    this.journal ??= this.#newJournal();
  }

  /** Notes that a program has set the mode or the times of a file. A power loss may call `undo` until that is synced. */
  changeAttributes(inode: Inode, undo: () => void): void {
    this.journal?.touch(inode);
    this.#attributes.note({ inode, undo, namesBefore: this.names.changeCount });
  }

  /**
   * Begins what a sync of these files and directories does besides writing their pages, which must not have begun.
   * Returns the function that completes it, if there is anything to do.
   */
  beginCommit(inodes: readonly Inode[], waitsFor: Metadata): (() => void) | undefined {
    const { journal, names } = this;
    if (journal !== undefined)
      return inodes.some((inode) => journal.isCommittedBy(inode, waitsFor))
        ? journal.beginCommit()
        : undefined;
    const changes = inodes.flatMap(({ key }) => (key === undefined ? [] : names.pending(key)));
    // Whatever writes an inode also writes its attributes.
    const written = inodes.filter(
      (each) => waitsFor === "attributes" || each.key !== undefined || each.isReshaped,
    );
    const attributes = this.#attributes.pending(written);
    if (changes.length + attributes.length === 0) return undefined;
    return () => {
      if (changes.length > 0) names.commit(changes);
      this.#attributes.commit(attributes);
    };
  }

  /**
   * Whether a sync of these files fails: by a fault, or by an earlier error that `caller` has not got. `forGood` is
   * that of `forgetDirty`.
   */
  protected syncFails(inodes: readonly Inode[], caller: SyncCaller | undefined, forGood: boolean): boolean {
    const failsNow = this.faults.syncFailsOnce();
    for (const inode of failsNow ? inodes : []) {
      if (inode.isDirty) for (const { writeErrors } of [inode, this]) writeErrors.record();
      inode.forgetDirty({ forGood });
    }
    return caller?.file.writeErrors.report(caller.cursor) || failsNow || this.faults.fails();
  }

  /**
   * Ask this for a write that needs room. A disk becomes full in the middle of one write, which is then short. Returns the
   * number of bytes that it takes, or undefined for any other write.
   *
   * Linux stops at the end of a page. Few small appends cross one, so any append that could do so elsewhere in its file
   * stops in its middle.
   */
  shortWrite({ size }: Inode, start: number, length: number): number | undefined {
    const inPage = PAGE - (start % PAGE);
    const isAligned = inPage === PAGE || (PAGE % length === 0 && start % length === 0);
    if (inPage >= length && (isAligned || start < size)) return undefined;
    return this.faults.cutsWrite() ? (inPage < length ? inPage : length >> 1) : undefined;
  }

  /** Injects any fault, and returns its evidence. */
  apply(fault: DiskFault): Json {
    if (fault.kind === "loss") {
      this.wipe();
      this.faults.count("disksLost", 1);
      return 1;
    }
    if (fault.kind !== "damage" && fault.kind !== "repair") return this.inject(fault);
    this.writeBack();
    if (fault.kind === "repair") {
      const damages = this.#damages.splice(0).reverse();
      return { hits: this.changeFiles("", () => damages.filter(({ undo }) => undo()).length) };
    }
    const damage = this.changeFiles(fault.file, () =>
      damageOne(this.#dataIn(fault.file), fault, this.#random),
    );
    if (damage === undefined) return { hits: 0 };
    this.#damages.push(damage);
    this.faults.count(fault.bits === undefined ? "bytesTruncated" : "bitsFlipped", damage.hits);
    return { file: damage.file, hits: damage.hits };
  }

  /** Calls `change`, which alters the files that have `part` in their paths, unknown to any program. */
  protected changeFiles<Result>(_part: string, change: () => Result): Result {
    return change();
  }

  #dataIn(part: string): [Inode, string][] {
    return [...this.names.survivors()].filter(
      ([inode, path]) => path.includes(part) && !inode.hollow && !this.isSpared(inode) && !codeCacheOf(path),
    );
  }

  /** Adds a lasting fault; "bit-flip" and "truncate" act at once. Returns how many bits or bytes they hit. */
  inject(fault: DiskFault): number {
    this.journal?.catchUp();
    if (isLasting(fault)) this.faults.add(fault);
    if (fault.kind !== "bit-flip" && fault.kind !== "truncate") return 0;
    return this.changeFiles(fault.file, () => this.#rot(fault));
  }

  #rot(fault: Extract<DiskFault, { readonly kind: "bit-flip" | "truncate" }>): number {
    const targets = this.#dataIn(fault.file).map(([inode]) => inode);
    if (targets.length === 0) return 0;
    if (fault.kind === "truncate") {
      const cut = targets.reduce((sum, inode) => sum + inode.shorten(fault.bytes), 0);
      this.faults.count("bytesTruncated", cut);
      return cut;
    }
    for (let i = 0; i < fault.bits; i++) this.#random.pick(targets).flip(this.#random);
    this.faults.count("bitsFlipped", fault.bits);
    return fault.bits;
  }

  /** Whether a file is part of the program rather than of its data. */
  protected isSpared(_inode: Inode): boolean {
    return false;
  }

  /** Ends all faults. Returns what was hit since the last heal; the next heal still reports it. */
  endFaults(): { readonly [effect: string]: number } {
    return this.faults.end();
  }

  /** Ends `only` these faults, or all. Returns what faults of their kinds have hit since their last heal. */
  heal(only?: readonly DiskFault[]): { readonly [effect: string]: number } {
    return this.faults.heal(only);
  }

  /** The result that `heal` would have now. */
  effects(only?: readonly DiskFault[]): { readonly [effect: string]: number } {
    return this.faults.effects(only);
  }

  /** Makes everything durable, whatever the faults. */
  writeBack(): void {
    for (const inode of this.names.inodes()) inode.endSync(inode.beginSync());
    this.names.commit(this.names.pending(undefined));
    this.#attributes.commit(this.#attributes.pending());
    this.journal &&= this.#newJournal();
  }

  /** Removes every file, durably: a new disk. */
  wipe(): void {
    this.#damages = [];
    this.#attributes.commit(this.#attributes.pending());
    this.names = this.#newNames();
    this.journal &&= this.#newJournal();
  }

  /**
   * Decides what will be left of what is not durable. Changes until the `restart` are visible until then, and no sync
   * may complete. With a journal, changes of names survive only in their order.
   */
  protected losePower(): DiskLoss {
    this.journal?.catchUp();
    this.#isPowered = false;
    const { lostNames, gone } = this.names.powerOff(this.#random, this.journal !== undefined);
    this.#attributes.powerOff(this.journal && this.names.changeCount - lostNames);
    let [lostPages, tornPages] = [0, 0];
    const files: string[] = [];
    const spared = new Set<string>();
    for (const [inode, path] of this.names.survivors()) {
      const tool = inode.isDurable ? undefined : codeCacheOf(path);
      if (tool !== undefined) {
        // Unlike a sync, this commits no journal, so the program's own files gain nothing by it.
        inode.endSync(inode.beginSync());
        spared.add(tool);
      }
      const { lost, torn } = inode.powerOff(this.#random);
      lostPages += lost;
      tornPages += torn;
      if (lost + torn > 0) files.push(path);
    }
    this.faults.count("lostPages", lostPages);
    this.faults.count("tornPages", tornPages);
    this.faults.count("lostNames", lostNames);
    return {
      lostPages,
      tornPages,
      lostNames,
      files,
      gone: gone.filter((path) => !codeCacheOf(path)),
      ...(spared.size > 0 && { spared: [...spared] }),
    };
  }

  /** Shows what a power loss has left. No file may be open. */
  restart(): void {
    this.#isPowered = true;
    this.journal &&= this.#newJournal();
    this.writeErrors = new WriteErrors();
    this.#attributes.restart();
    this.names.restart();
    for (const inode of this.names.inodes()) {
      inode.unreported = undefined;
      inode.writeErrors = new WriteErrors();
      inode.restart();
    }
  }

  #newNames(): Names {
    return new Names((inode, isNew) => this.journal?.touch(inode, isNew ? "layout" : "attributes"));
  }

  #newJournal(): Journal {
    const persists = (): boolean => this.#isPowered && !this.faults.isLying;
    return new Journal({ names: this.names, attributes: this.#attributes, now: this.#now, persists });
  }
}
