/**
 * The files that the guests of one node share: its simulated disk, over the files of this machine or of an image. Such a
 * file gets an inode when it is first looked up, and its contents are copied to the disk when it is first written.
 */

import fs from "node:fs";
import { Inode } from "../../disk/inode.ts";
import { type Names, nameIn } from "../../disk/names.ts";
import { namesIn, statsOf } from "../../files.ts";
import { type ImageEntry, type ImageFolder, modeForOwner } from "../../services/image/tree.ts";
import { used } from "../../used-files.ts";
import { Errno } from "./errno.ts";
import { guestPath, hostPath } from "./host-paths.ts";

export type Kind = "file" | "directory" | "symlink" | "socket" | "device";

/** A file of any kind, with what the disk does not store. */
export interface Vnode {
  readonly inode: Inode;
  readonly kind: Kind;
  readonly ino: number;
  /** The permissions. */
  mode: number;
  atimeMs: number;
  mtimeMs: number;
  ctimeMs: number;
  readonly birthtimeMs: number;
  /** What a symbolic link points to, or the path of a device. */
  target: string;
  /** The file of this machine that has its contents. */
  origin: Origin | undefined;
  /** The directory entries through which it has been reached, by name. */
  dentries?: Map<string, Dentry>;
}

/** One name of a file on the disk. It follows a renaming, and an open file keeps it after an unlink. */
export interface Dentry {
  /** The path that calls on an open file report. It follows a rename, as in /proc. */
  path: string;
  name: string;
}

interface Origin {
  readonly path: string;
  readonly size: number;
  /** Entries that have been looked up: one that is missing from the disk was removed. */
  readonly seen: Set<string>;
  /** For a folder of an image. The folder at `path` shows through only if it stands in for the base image's. */
  readonly folder?: ImageFolder;
  /** For a file of an image that no file of this machine holds. */
  readonly contents?: Buffer;
}

/** The events of inotify. */
export type Change =
  "create" | "delete" | "modify" | "attrib" | "moved-from" | "moved-to" | "move-self" | "delete-self";

/** `name` is the entry that changed, if the directory is notified; `node` is set if the file itself is. */
export type ChangeListener = (change: Change, name: string | undefined, node: Vnode | undefined) => void;

/** The name of "/", which no directory lists. */
const ROOT = "/.";
/** What is in these differs from run to run. */
const HIDDEN = ["proc", "sys", "dev"];
const FOLDER_BYTES = 4_096;

export class Volume {
  static readonly #all = new WeakMap<Names, Volume>();
  readonly names: Names;
  readonly listeners = new Set<ChangeListener>();
  readonly #nodes = new WeakMap<Inode, Vnode>();
  #count = 0;
  #hasOverlay = false;
  /** Paths of this machine. */
  #hidden: readonly string[] = [];

  /** The root of the disk is mounted at `directory`, or lies over the whole `image`. */
  static of(names: Names, directory: string, devices: Iterable<string>, image?: ImageFolder): Volume {
    return Volume.#all.get(names) ?? new Volume(names).#mountAll(directory, devices, image);
  }

  private constructor(names: Names) {
    this.names = names;
    Volume.#all.set(names, this);
  }

  get root(): Vnode {
    return this.nodeOf((this.names.get(ROOT) ?? this.names.directory("")) as Inode);
  }

  #mountAll(directory: string, devices: Iterable<string>, image: ImageFolder | undefined): this {
    const { names } = this;
    if (image === undefined) names.establish(ROOT, this.create("directory", 0o755, 0).inode);
    this.root.origin = { path: "", size: 0, seen: new Set(), ...(image && { folder: image }) };
    this.#hasOverlay = image !== undefined;
    for (const name of HIDDEN) this.#mount(`/${name}`, this.create("directory", 0o755, 0));
    for (const target of devices)
      this.#mount(target, Object.assign(this.create("device", 0o666, 0), { target }));
    this.#mount(
      directory,
      image ? this.create("directory", 0o755, 0) : this.nodeOf(names.directory("") as Inode),
    );
    return this;
  }

  /** Makes the root of the disk the upper layer over a folder of this machine, without its `hidden` paths. */
  overlay(folder: string, hidden: readonly string[]): void {
    if (this.#hasOverlay) return;
    this.#hasOverlay = true;
    this.#hidden = hidden.map((path) => `${folder}/${path}`);
    const node = this.#mount(folder, this.create("directory", 0o755, 0, new Inode("", "")));
    node.origin = { path: folder, size: 0, seen: new Set() };
  }

  /** Creates a node that has no name yet. */
  create(kind: Kind, mode: number, nowMs: number, inode?: Inode): Vnode {
    const node: Vnode = {
      inode: inode ?? (kind === "directory" ? this.names.newDirectory() : new Inode("")),
      kind,
      ino: ++this.#count,
      mode,
      atimeMs: nowMs,
      mtimeMs: nowMs,
      ctimeMs: nowMs,
      birthtimeMs: nowMs,
      target: "",
      origin: undefined,
    };
    this.#nodes.set(node.inode, node);
    return node;
  }

  /** Inodes that no guest made, such as a program's `files`, are as old as the epoch. */
  nodeOf(inode: Inode): Vnode {
    const isFile = inode.key === undefined;
    return (
      this.#nodes.get(inode) ?? this.create(isFile ? "file" : "directory", isFile ? 0o644 : 0o755, 0, inode)
    );
  }

  lookUp(directory: Vnode, entry: string): Vnode | undefined {
    const name = nameIn(directory.inode, entry);
    const inode = this.names.get(name) ?? (this.names.isPlain(name) ? this.names.directory(name) : undefined);
    const upper = inode && this.nodeOf(inode);
    return (directory.origin && this.#mirror(directory.origin, entry, name, upper)) ?? upper;
  }

  /** Sorted. */
  entries(directory: Vnode): (readonly [entry: string, node: Vnode])[] {
    const { origin, inode } = directory;
    const real = origin === undefined ? [] : entriesOf(origin);
    return [...new Set([...this.names.list(inode.key as string), ...real])].sort().flatMap((entry) => {
      const node = this.lookUp(directory, entry);
      const isLower = inode.key === "" && origin === undefined && node?.origin !== undefined;
      return node === undefined || isLower ? [] : [[entry, node] as const];
    });
  }

  /** The contents for reading. Those of a file of this machine are on no simulated disk. */
  contentsOf({ inode, origin }: Vnode): Inode {
    if (origin === undefined) return inode;
    const copy = new Inode(origin.path);
    copy.append(origin.contents ?? readable(() => fs.readFileSync(used(hostPath(origin.path)))));
    return copy;
  }

  /** Before a file is written. */
  copyUp(node: Vnode): void {
    const { inode, origin } = node;
    if (origin === undefined) return;
    inode.append(origin.contents ?? readable(() => fs.readFileSync(used(hostPath(origin.path)))));
    inode.endSync(inode.beginSync());
    node.origin = undefined;
  }

  notify(change: Change, name: string | undefined, node?: Vnode): void {
    for (const listener of this.listeners) listener(change, name, node);
  }

  /** The file belongs to the guest, and is as old as the epoch: its real times would make runs differ. */
  #mirror(
    { path: parent, seen, folder }: Origin,
    entry: string,
    name: string,
    upper: Vnode | undefined,
  ): Vnode | undefined {
    if (seen.has(entry)) return undefined;
    seen.add(entry);
    const path = `${parent}/${entry}`;
    const given = folder?.entries().get(entry);
    if (given !== undefined) return upper ?? this.#establish(given, path, name);
    if (folder !== undefined && !folder.isOfBase) return undefined;
    const real = this.#hidden.includes(path) ? undefined : statsOf(hostPath(path), fs.lstatSync);
    const kind = real?.isFile()
      ? "file"
      : real?.isDirectory()
        ? "directory"
        : real?.isSymbolicLink() && "symlink";
    if (upper?.kind === "directory" && kind === "directory")
      upper.origin ??= { path, size: 0, seen: new Set() };
    if (real === undefined || !kind || upper !== undefined) return undefined;
    // Windows has no such permissions, and Docker gives its files these.
    const mode = process.platform === "win32" ? 0o755 : real.mode & 0o777;
    const node = this.create(kind, mode | (kind === "file" ? 0o600 : 0o700), 0);
    if (kind === "symlink") node.target = guestPath(fs.readlinkSync(hostPath(path)));
    else node.origin = { path, size: real.size, seen: new Set() };
    this.names.establish(name, node.inode);
    return node;
  }

  /** Gives an inode to the entry of the image at `path`. */
  #establish(entry: ImageEntry, path: string, name: string): Vnode {
    const node = this.create(entry.kind, entry.kind === "symlink" ? 0o777 : modeForOwner(entry), 0);
    const seen = new Set<string>();
    if (entry.kind === "symlink") node.target = entry.target;
    else if (entry.kind === "directory") node.origin = { path, size: FOLDER_BYTES, seen, folder: entry };
    else if (typeof entry.source === "string")
      node.origin = { path: guestPath(entry.source), size: statsOf(entry.source)?.size ?? 0, seen };
    else node.origin = { path, size: entry.source.length, seen, contents: entry.source };
    this.names.establish(name, node.inode);
    return node;
  }

  #mount(path: string, node: Vnode): Vnode {
    const slash = path.lastIndexOf("/");
    let directory = this.root;
    let at = "";
    for (const entry of path.slice(0, slash).split("/").slice(1)) {
      at += `/${entry}`;
      const found = this.lookUp(directory, entry);
      directory = found?.kind === "directory" ? found : this.#mount(at, this.create("directory", 0o755, 0));
    }
    const entry = path.slice(slash + 1);
    directory.origin?.seen.add(entry);
    this.names.establish(nameIn(directory.inode, entry), node.inode);
    return node;
  }
}

function entriesOf({ path, folder }: Origin): string[] {
  if (folder === undefined) return readable(() => fs.readdirSync(hostPath(`${path}/`)));
  return [...folder.entries().keys(), ...(folder.isOfBase ? namesIn(hostPath(`${path}/`)) : [])];
}

function readable<T>(read: () => T): T {
  try {
    return read();
  } catch {
    throw new Errno("EACCES");
  }
}
