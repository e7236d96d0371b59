/**
 * A file system with a memory of what of it would survive a power loss: contents page by page, and each change of a
 * directory by itself. It does what `SimulatedDisk` does, for programs that write anywhere in a file.
 *
 * Without a journal a name is durable only when its directory was synced, which is all that POSIX guarantees. With one,
 * as ext4 and XFS have it, changes of names become durable in their order, and all of them with any sync.
 */
import type { Random } from "../../core/runtime/random.ts";
import { Contents } from "./contents.ts";

export interface Attributes {
  /** Its type and permissions, as in `stat`. */
  mode: number;
  uid: number;
  gid: number;
  /** Milliseconds since 1970. */
  modified: number;
}

/** What has a name. */
abstract class Named {
  readonly attributes: Attributes;
  /** Where it would be found after a power loss. */
  kept: Place | undefined;

  constructor(attributes: Attributes) {
    this.attributes = attributes;
  }
}

export class File extends Named {
  readonly contents = new Contents();
}

export class Directory extends Named {
  readonly names = new Map<string, Item>();
  readonly keptNames = new Map<string, Item>();
}

export type Item = File | Directory;

export interface Place {
  readonly directory: Directory;
  readonly name: string;
}

/** A change that is not durable yet. */
export interface NameChange {
  readonly item: Item;
  readonly from: Place | undefined;
  readonly to: Place | undefined;
}

/** What a power loss took; torn pages survived in part. A type, so that it is also Json. */
export type DiskLoss = {
  readonly lostPages: number;
  readonly tornPages: number;
  readonly lostNames: number;
  /** The files that lost or tore a page. */
  readonly files: readonly string[];
};

export class FileTree {
  readonly root: Directory;
  readonly #journal: boolean;
  #changes: NameChange[] = [];

  constructor(root: Attributes, journal: boolean) {
    this.root = new Directory(root);
    this.#journal = journal;
  }

  /** Gives an item a name, another one, or none. Whoever had the name before loses it. */
  change(item: Item, from: Place | undefined, to: Place | undefined): void {
    from?.directory.names.delete(from.name);
    to?.directory.names.set(to.name, item);
    this.#changes.push({ item, from, to });
  }

  /** Changes that a sync of this item makes durable, if it begins now. */
  beginSync(item: Item): readonly NameChange[] {
    if (this.#journal) return [...this.#changes];
    return this.#changes.filter(({ from, to }) => from?.directory === item || to?.directory === item);
  }

  endSync(covered: readonly NameChange[]): void {
    for (const change of covered) if (this.#changes.includes(change)) keep(change);
    this.#changes = this.#changes.filter((change) => !covered.includes(change));
  }

  /**
   * Decides what will be left of what is not durable. What is done until the `restart` is seen until then, and leaves
   * nothing.
   */
  powerOff(random: Random): DiskLoss {
    const survivors = this.#journal
      ? this.#changes.slice(0, random.below(this.#changes.length + 1))
      : this.#changes.filter(() => random.chance(0.5));
    for (const change of survivors) keep(change);
    const lostNames = this.#changes.length - survivors.length;
    this.#changes = [];
    let [lostPages, tornPages] = [0, 0];
    const files: string[] = [];
    for (const [path, { contents }] of this.keptFiles()) {
      const { lost, torn } = contents.powerOff(random);
      lostPages += lost;
      tornPages += torn;
      if (lost + torn > 0) files.push(path);
    }
    return { lostPages, tornPages, lostNames, files };
  }

  /** Shows what there is after a power loss. */
  restart(directory = this.root): void {
    this.#changes = [];
    directory.names.clear();
    for (const [name, item] of directory.keptNames) {
      directory.names.set(name, item);
      if (item instanceof Directory) this.restart(item);
      else item.contents.restart();
    }
  }

  /** Files that a power loss could not take altogether, by their paths. */
  *keptFiles(directory = this.root, path = ""): Generator<readonly [path: string, file: File]> {
    for (const [name, item] of directory.keptNames)
      if (item instanceof File) yield [path + name, item];
      else yield* this.keptFiles(item, `${path}${name}/`);
  }

  /** Removes everything, durably. */
  wipe(): void {
    this.#changes = [];
    this.root.names.clear();
    this.root.keptNames.clear();
  }
}

/** Makes a change durable, whatever became of those before it. */
function keep({ item, to }: NameChange): void {
  // By item, not by `from`: one whose earlier renaming was lost must not end up with two names.
  item.kept?.directory.keptNames.delete(item.kept.name);
  item.kept = to;
  if (to === undefined) return;
  const displaced = to.directory.keptNames.get(to.name);
  if (displaced !== undefined) displaced.kept = undefined;
  to.directory.keptNames.set(to.name, item);
}
