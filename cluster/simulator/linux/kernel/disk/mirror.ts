/**
 * Keeps a node's simulated disk equal to the files that Linux keeps for it. Changes go to both. When a fault has changed
 * the disk, the files follow. A file enters the model, as durable, when a program is first about to change it.
 */
import fs from "node:fs";
import { basename, dirname } from "node:path";
import { Inode } from "../../../../disk/inode.ts";
import { type Names, nameIn } from "../../../../disk/names.ts";
import type { SimulatedDisk } from "../../../files/disk.ts";
import { unsupported } from "../abi.ts";
import { DISK, type Machine, TEMPORARY } from "../machine.ts";
import { contentsOf, type Image, make, permitted, readChanges, writeContents } from "./copying.ts";
import { statOf } from "./paths.ts";
import type { Times } from "./times.ts";

export interface Vnode {
  readonly inode: Inode;
  mode: number;
  readonly target: string;
  /** Whether the model has its contents. */
  isLoaded: boolean;
  /** Writes through a shared mapping make no call, and are found by comparing. */
  mapped?: "readable" | "writable" | undefined;
  /** Up to here, writes need no more room. */
  reserved: number;
  /** Kept for a file that was removed. */
  times?: Times;
}

export interface Layout {
  /** The node's directory, and the project's folder if that shows the same files. */
  readonly directory: string;
  readonly folder: string | undefined;
  /** True for a node in an image, which has all its files on the disk, whatever their paths. */
  readonly isWhole?: boolean;
}

const imageOf = ({ inode, mode, target }: Vnode): Image => ({ ...contentsOf(inode), mode, target });
const isWithin = (folder: string, path: string): boolean =>
  path.startsWith(folder) && (path.length === folder.length || path[folder.length] === "/");

export class Mirror {
  readonly disk: SimulatedDisk;
  readonly layout: Layout;
  readonly #machine: Machine;
  readonly #names: Names;
  readonly #nodes = new WeakMap<Inode, Vnode>();
  /** The directories whose trees are on the disk, by their paths. */
  readonly #roots = new Map<string, Vnode>();
  /** The files that no program has made, by their first names. */
  readonly #adopted = new Map<string, Inode>();

  constructor(machine: Machine, disk: SimulatedDisk, layout: Layout) {
    this.#machine = machine;
    this.disk = disk;
    this.layout = layout;
    this.#names = disk.names;
    this.#roots.set(layout.isWhole ? "/" : layout.directory, this.nodeOf(disk.names.directory("") as Inode));
    for (const path of layout.isWhole ? [] : [DISK, ...TEMPORARY])
      this.#roots.set(path, this.nodeOf(disk.names.newDirectory(path)));
  }

  /** Files are named by the node's directory, which is the same on every machine. */
  canonical(path: string): string {
    const { folder, directory } = this.layout;
    return folder !== undefined && isWithin(folder, path) ? directory + path.slice(folder.length) : path;
  }

  /** The model's name for a path without links; undefined if it lies in no directory of the disk. */
  nameAt(given: string): string | undefined {
    const path = this.canonical(given);
    if (this.#roots.has(path) || this.#rootOf(path) === undefined) return undefined;
    if (path.includes("\ufffd")) unsupported("a file name that is not UTF-8");
    const parent = this.at(dirname(path))?.inode;
    return parent?.key === undefined ? undefined : nameIn(parent, basename(path));
  }

  at(path: string): Vnode | undefined {
    const name = this.nameAt(path);
    if (name === undefined) return this.#roots.get(this.canonical(path));
    const known = this.#names.get(name);
    if (known) return this.nodeOf(known);
    const node = this.#describe(path, false);
    if (node === undefined) return undefined;
    this.#names.establish(name, node.inode);
    this.#adopted.set(name, node.inode);
    return node;
  }

  /** Notes that a program has made the file. */
  created(path: string): Vnode | undefined {
    const name = this.nameAt(path);
    if (this.#roots.has(path) && statOf(this.#machine.root + path)?.isSymbolicLink())
      unsupported("a link in place of the node's directory");
    const node = name === undefined ? undefined : this.#describe(path, true);
    if (node) this.#names.changeInOrder(undefined, name, node.inode);
    return node;
  }

  nodeOf(inode: Inode, fields?: Partial<Vnode>): Vnode {
    const node = this.#nodes.get(inode) ?? {
      inode,
      mode: 0,
      target: "",
      isLoaded: true,
      reserved: 0,
      ...fields,
    };
    this.#nodes.set(inode, node);
    return node;
  }

  /** Of a file that has no name, its last path. */
  pathOf({ inode }: Vnode): string {
    if (inode.links > 0 && this.#names.get(inode.path) !== inode)
      for (const [name, other] of this.#names.entries()) if (other === inode) inode.path = name;
    return this.#pathOfName(inode.path);
  }

  /** Before the file's contents change. */
  load(node: Vnode): Inode {
    const { inode } = node;
    if (node.isLoaded) return inode;
    node.isLoaded = true;
    readChanges(this.#machine, this.#fileOf(node), inode);
    inode.endSync(inode.beginSync());
    return inode;
  }

  /** Finds what was written through mappings, and returns whether there was anything. */
  catchUp(node: Vnode, from?: number, to?: number): boolean {
    if (node.mapped === undefined || node.inode.links === 0) return false;
    return readChanges(this.#machine, this.#fileOf(node), node.inode, from, to);
  }

  /** Before the file loses a name, which a power loss may bring back. */
  preserve(node: Vnode): Vnode {
    node.mode = fs.lstatSync(this.#fileOf(node)).mode;
    this.load(node);
    this.catchUp(node);
    return node;
  }

  /** All files and directories, as they are now. */
  inodes(): Inode[] {
    const inodes = [
      ...Array.from(this.#roots.values(), ({ inode }) => inode),
      ...new Set(this.#names.inodes()),
    ];
    for (const node of inodes.map((inode) => this.nodeOf(inode)))
      if (this.catchUp(node) && node.mapped === "readable")
        unsupported(`mprotect to write to ${this.pathOf(node)}`);
    return inodes;
  }

  /** What programs have made or changed, parents first. Undefined if making these files would not give the same. */
  images(): ReadonlyMap<string, Image> | undefined {
    for (const [name, inode] of this.#adopted) if (this.#names.get(name) !== inode) return undefined;
    const entries = this.#entries();
    if (entries.some(({ node }) => node.inode.links > 1)) return undefined;
    return new Map(entries.map(({ path, node }) => [path, imageOf(this.preserve(node))]));
  }

  /** `corrupt` changes the disk's files that have `part` in their paths. The project's count once they are written. */
  rot(part: string, corrupt: () => void): void {
    const { directory, folder } = this.layout;
    const isTarget = (path: string): boolean =>
      path.includes(part, directory.length) && !(folder && statOf(folder + path.slice(directory.length)));
    const visit = (path: string): void => {
      for (const entry of fs.readdirSync(this.#machine.root + path, { withFileTypes: true }))
        if (entry.isDirectory()) visit(`${path}/${entry.name}`);
        else if (isTarget(`${path}/${entry.name}`)) this.at(`${path}/${entry.name}`);
    };
    if (statOf(this.#machine.root + directory)?.isDirectory()) visit(directory);
    const files = [...this.#names.survivors()]
      .filter(([inode, path]) => path.includes(part) && inode.links > 0)
      .map(([inode]) => this.preserve(this.nodeOf(inode)));
    const filled = new Set(files.filter(({ inode }) => !inode.hollow));
    corrupt();
    for (const node of files)
      if (filled.has(node) || !node.inode.hollow) writeContents(this.#fileOf(node), contentsOf(node.inode));
  }

  /** Returns what is to be done once the disk has restarted and the programs are gone. */
  beforePowerLoss(): (remade: (path: string, node: Vnode) => void) => void {
    // A directory or a link is not durable either while a sync of it is in flight, but it has no contents to restore.
    const unsynced = this.inodes().filter(
      (inode) => !inode.isDurable && inode.key === undefined && this.nodeOf(inode).target === "",
    );
    const before = this.#entries();
    return (remade) => {
      this.#restoreNames(before, remade);
      const left = new Set(this.#names.inodes());
      for (const inode of unsynced)
        if (left.has(inode)) writeContents(this.#fileOf(this.nodeOf(inode)), contentsOf(inode));
      for (const inode of left) {
        const node = this.nodeOf(inode);
        node.mapped = undefined;
        node.reserved = Math.min(node.reserved, inode.size);
      }
    };
  }

  /** Files that have lost their names are first moved aside, since names may have gone round in a circle. */
  #restoreNames(before: readonly Entry[], remade: (path: string, node: Vnode) => void): void {
    const { root } = this.#machine;
    const move = (from: string, to: string): void =>
      permitted([dirname(from), dirname(to), from], () => fs.renameSync(from, to));
    const aside: string[] = [];
    const places = new Map<Vnode, string>();
    const kept = new Set<string>();
    for (const { name, path, node } of before.toReversed()) {
      if (this.#names.get(name) === node.inode) kept.add(name);
      else {
        const place = `${root}${this.#topOf(dirname(path))}/.faultline-lost-${aside.length}`;
        move(root + path, place);
        aside.push(place);
        places.set(node, place);
      }
    }
    const after = this.#entries();
    for (const { name, path, node } of after) if (kept.has(name)) places.set(node, root + path);
    const isFile = ({ node }: Entry): number => Number(node.inode.key === undefined);
    for (const entry of after.filter(({ name }) => !kept.has(name)).sort((a, b) => isFile(a) - isFile(b))) {
      const { path, node } = entry;
      const [place, file] = [places.get(node), root + path];
      // A program may have removed the node's directory, or put a socket in the file's place.
      if (!statOf(dirname(file))) fs.mkdirSync(dirname(file));
      if (statOf(file)) fs.unlinkSync(file);
      if (place === undefined) {
        permitted([dirname(file)], () => make(file, imageOf(node)));
        remade(path, node);
      } else if (isFile(entry)) permitted([dirname(file)], () => fs.linkSync(place, file));
      else move(place, file);
      places.set(node, file);
    }
    for (const place of aside) {
      if (statOf(place)?.isDirectory()) fs.rmSync(place, { recursive: true });
      else if (statOf(place)) fs.unlinkSync(place);
    }
  }

  /** The highest directory that a file of `folder` can be moved to: a rename crosses no mount. */
  #topOf(folder: string): string {
    const [own, above] = [folder, dirname(folder)].map((path) => statOf(this.#machine.root + path)?.dev);
    return this.#roots.has(folder) || own !== above ? folder : this.#topOf(dirname(folder));
  }

  /** Parents come first. */
  #entries(): Entry[] {
    return Array.from(this.#names.entries(), ([name, inode]) => ({
      name,
      path: this.#pathOfName(name),
      node: this.nodeOf(inode),
    })).sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** Sockets and pipes hold nothing, and stay out of the model. */
  #describe(path: string, isNew: boolean): Vnode | undefined {
    const file = this.#machine.root + path;
    const stats = statOf(file);
    if (!(stats?.isFile() || stats?.isDirectory() || stats?.isSymbolicLink())) return undefined;
    return this.nodeOf(stats.isDirectory() ? this.#names.newDirectory() : new Inode(""), {
      mode: stats.mode,
      target: stats.isSymbolicLink() ? fs.readlinkSync(file) : "",
      isLoaded: isNew || !stats.isFile(),
    });
  }

  #rootOf(path: string): string | undefined {
    if (this.layout.isWhole) return /^\/(?!(dev|proc|sys)(\/|$))/.test(path) ? "/" : undefined;
    for (const root of this.#roots.keys()) if (isWithin(root, path)) return root;
    return undefined;
  }

  #pathOfName(name: string): string {
    const path = this.#names.pathOf(name);
    if (this.layout.isWhole) return `/${path}`;
    return path.startsWith("/") ? path : this.layout.directory + (path && `/${path}`);
  }

  #fileOf(node: Vnode): string {
    return this.#machine.root + this.pathOf(node);
  }
}

interface Entry {
  readonly name: string;
  readonly path: string;
  readonly node: Vnode;
}
