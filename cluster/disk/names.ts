/**
 * The names of a disk twice: as programs see them, and as they are on the platter.
 *
 * A name is the key of a directory, a slash and an entry. The directories of simulated nodes are durable at once and
 * never move, so their keys are their paths. Those of programs are inodes with numbered keys, so renaming one is a single
 * change.
 */
import type { Random } from "../../core/runtime/random.ts";
import { Inode } from "./inode.ts";

/** A change of names that is not durable yet. `inode` is the file that moved, appeared or went. */
export interface NameChange {
  /** Name that ceases to exist, if any. */
  readonly from: string | undefined;
  /** Name that comes to stand for `inode`, if any. */
  readonly to: string | undefined;
  readonly inode: Inode;
  /** Set if it survives only together with the earlier changes that touch what it needs. */
  readonly order?: { readonly touches: readonly unknown[]; readonly needs: readonly unknown[] };
}

export class Names {
  /** How many changes there have been, durable or not. */
  changeCount = 0;
  /** Directories without an inode. */
  readonly #plain = new Set<string>([""]);
  /** The others, by key. */
  readonly #directories = new Map<string, Inode>();
  #live = new Map<string, Inode>();
  readonly #durable = new Map<string, Inode>();
  #changes: NameChange[] = [];
  readonly #beforeChange: ((inode: Inode, isNew: boolean) => void) | undefined;

  /** `beforeChange` gets each file that is about to get or lose a name. */
  constructor(beforeChange?: (inode: Inode, isNew: boolean) => void) {
    this.#beforeChange = beforeChange;
  }

  get(name: string): Inode | undefined {
    return this.#live.get(name);
  }

  inodes(): Iterable<Inode> {
    return this.#live.values();
  }

  entries(): Iterable<readonly [name: string, inode: Inode]> {
    return this.#live;
  }

  /** Undefined if a power loss may take the name, or give it to another file. */
  durable(name: string): Inode | undefined {
    const inode = this.#durable.get(name);
    if (inode === undefined) return undefined;
    for (const change of this.#changes) if (change.from === name || change.to === name) return undefined;
    return inode;
  }

  /** The inodes that have a durable name, each with its path. */
  survivors(): ReadonlyMap<Inode, string> {
    return new Map(Array.from(this.#durable, ([name, inode]) => [inode, this.pathOf(name)]));
  }

  /** From the root of the disk. */
  pathOf(name: string): string {
    const key = parentOf(name);
    const directory = key === "" ? undefined : this.#directories.get(key);
    return directory === undefined ? name : this.pathOf(directory.path) + name.slice(key.length);
  }

  list(key: string): string[] {
    const prefix = key === "" ? "" : `${key}/`;
    const found: string[] = [];
    for (const names of [this.#live.keys(), this.#plain])
      for (const name of names)
        if (name !== "" && name.startsWith(prefix) && !name.includes("/", prefix.length))
          found.push(name.slice(prefix.length));
    return [...new Set(found)].sort();
  }

  hasDirectory(key: string): boolean {
    return this.#plain.has(key) || this.#directories.has(key);
  }

  /** Whether it is a directory without an inode. */
  isPlain(key: string): boolean {
    return this.#plain.has(key);
  }

  /** Durably, with its parents. */
  makeDirectories(path: string): void {
    for (let key = path; !this.hasDirectory(key); key = parentOf(key)) this.#plain.add(key);
  }

  /** The inode of a directory. One that had none gets it now. */
  directory(key: string): Inode | undefined {
    if (!this.#plain.delete(key)) return this.#directories.get(key);
    const inode = this.newDirectory(key);
    if (key !== "") this.establish(key, inode);
    return inode;
  }

  /** It has no name yet. */
  newDirectory(key = `\0${this.#directories.size}`): Inode {
    const inode = new Inode(key, key);
    this.#directories.set(key, inode);
    return inode;
  }

  /** Adds a name as if it had always been there. */
  establish(name: string, inode: Inode): void {
    this.#live.set(name, inode);
    this.#durable.set(name, inode);
    inode.path = name;
    inode.links++;
  }

  change(change: NameChange): void {
    const { from, to, inode } = change;
    this.#beforeChange?.(inode, inode.links === 0);
    if (from !== undefined && this.#live.delete(from)) inode.links--;
    if (to !== undefined) {
      const replaced = this.#live.get(to);
      if (replaced !== undefined) {
        this.#beforeChange?.(replaced, false);
        replaced.links--;
      }
      this.#live.set(to, inode);
      inode.path = to;
      inode.links++;
    }
    this.#changes.push(change);
    this.changeCount++;
  }

  /**
   * A change that keeps the tree consistent through a power loss, as every file system of Linux does: it needs the
   * earlier changes of its names, of its inode and of the directories above, and for a directory, those within.
   */
  changeInOrder(from: string | undefined, to: string | undefined, inode: Inode): void {
    const names = [from, to].filter((name) => name !== undefined);
    const inodes = [inode, to === undefined ? undefined : this.#live.get(to)].filter(
      (each) => each !== undefined,
    );
    const touches = [...names, ...inodes, ...names.map((name) => `${parentOf(name)}/`)];
    const within = inodes.flatMap(({ key }) => (key === undefined ? [] : `${key}/`));
    const needs = [...names, ...inodes, ...within, ...names.flatMap((name) => this.above(name))];
    this.change({ from, to, inode, order: { touches, needs } });
  }

  /** The directories that hold a name, innermost first, without the root of the disk. */
  above(name: string): Inode[] {
    const key = parentOf(name);
    const directory = key === "" ? undefined : this.#directories.get(key);
    return directory === undefined ? [] : [directory, ...this.above(directory.path)];
  }

  /** The changes of one directory, or of all, that are not durable. */
  pending(key: string | undefined): readonly NameChange[] {
    const isIn = (name: string | undefined): boolean => name !== undefined && parentOf(name) === key;
    return this.#changes.filter(({ from, to }) => key === undefined || isIn(from) || isIn(to));
  }

  /** Makes changes durable, with those that they need. */
  commit(covered: readonly NameChange[]): void {
    const chosen = new Set(covered);
    const needed = new Set<unknown>();
    for (const change of this.#changes.toReversed()) {
      if (change.order?.touches.some((each) => needed.has(each))) chosen.add(change);
      if (chosen.has(change)) for (const each of change.order?.needs ?? []) needed.add(each);
    }
    for (const change of this.#changes) if (chosen.has(change)) this.#apply(change);
    this.#changes = this.#changes.filter((change) => !chosen.has(change));
  }

  /** `gone` are the paths that no longer exist. */
  powerOff(
    random: Random,
    inOrder: boolean,
  ): { readonly lostNames: number; readonly gone: readonly string[] } {
    const all = this.#changes;
    this.commit(inOrder ? all.slice(0, random.below(all.length + 1)) : all.filter(() => random.chance(0.5)));
    const lostNames = this.#changes.length;
    const gone = [...this.#live.keys()]
      .filter((name) => !this.#durable.has(name))
      .map((name) => this.pathOf(name));
    return { lostNames, gone };
  }

  restart(): void {
    this.#changes = [];
    this.#live = new Map(this.#durable);
    for (const inode of this.#live.values()) inode.links = 0;
    for (const [name, inode] of this.#live) {
      inode.path = name;
      inode.links++;
    }
  }

  #apply({ from, to, inode, order }: NameChange): void {
    if (order === undefined) {
      // By inode, not by `from`: a file whose earlier renaming was lost must not end up with two names.
      for (const [name, other] of this.#durable) if (other === inode) this.#durable.delete(name);
    } else if (from !== undefined) this.#durable.delete(from);
    if (to !== undefined) this.#durable.set(to, inode);
  }
}

/** The key of the directory that holds a name. */
export function parentOf(name: string): string {
  const slash = name.lastIndexOf("/");
  return slash < 0 ? "" : name.slice(0, slash);
}

export function nameIn({ key }: Inode, entry: string): string {
  return key === "" ? entry : `${key}/${entry}`;
}
