/** The changes of modes and times that are not durable yet. Each kind of node keeps the attributes themselves. */
import type { Random } from "../../core/runtime/random.ts";
import type { Inode } from "./inode.ts";

export interface AttributeChange {
  readonly inode: Inode;
  /** How many changes of names the disk had had before. */
  readonly namesBefore: number;
  undo(): void;
}

export class Attributes {
  readonly #random: Random;
  /** In their order. */
  readonly #changes = new Set<AttributeChange>();

  constructor(random: Random) {
    this.#random = random;
  }

  note(change: AttributeChange): void {
    this.#changes.add(change);
  }

  /** The changes of these files, or of all. */
  pending(inodes?: readonly Inode[]): AttributeChange[] {
    return [...this.#changes].filter(({ inode }) => inodes?.includes(inode) ?? true);
  }

  commit(changes: readonly AttributeChange[]): void {
    for (const change of changes) this.#changes.delete(change);
  }

  /** The earliest changes survive. A journal keeps them in order with the changes of names, of which `keptNames` survive. */
  powerOff(keptNames: number | undefined): void {
    const all = this.pending();
    if (all.length === 0) return;
    const least = all.filter(({ namesBefore }) => namesBefore < (keptNames ?? 0)).length;
    const most = all.filter(({ namesBefore }) => namesBefore <= (keptNames ?? Infinity)).length;
    this.commit(all.slice(0, least + this.#random.below(most - least + 1)));
  }

  /** Undoes the changes that have not survived. */
  restart(): void {
    for (const { undo } of this.pending().reverse()) undo();
    this.#changes.clear();
  }
}
