/** The system calls on names and attributes, with the errors of Linux in its order. Paths are absolute. */
import { constants } from "node:fs";
import { nameIn } from "../../disk/names.ts";
import type { SimulatedDisk } from "./disk.ts";
import { Errno } from "./errno.ts";
import { existing, type Follow, type Location, locate, permit } from "./lookup.ts";
import type { Dentry, Kind, Vnode, Volume } from "./volume.ts";

/** What system calls need of their process. */
export interface Caller {
  readonly disk: SimulatedDisk;
  readonly alive: boolean;
  readonly umask: number;
  /** The process may be dead afterwards. */
  called(name: string, target: string, renamedFrom?: string): void;
  /** Names in the verdict a flag that has no effect. */
  ignored(setting: string): void;
  refuse(what: string, remedy: string): never;
}

export type Attributes = Partial<Pick<Vnode, "mode" | "atimeMs" | "mtimeMs">>;

const { R_OK, W_OK } = constants;

export class FileTree {
  readonly volume: Volume;
  /** The time that files are stamped with. */
  readonly nowMs: () => number;
  readonly #caller: Caller;

  constructor(volume: Volume, caller: Caller, nowMs: () => number) {
    this.volume = volume;
    this.#caller = caller;
    this.nowMs = nowMs;
  }

  locate(path: string, follow: Follow = "always"): Location {
    return locate(this.volume, path, follow);
  }

  get(path: string, follow?: Follow): Vnode {
    return existing(this.locate(path, follow));
  }

  /** Undefined instead of any error. */
  find(path: string, follow?: Follow): Vnode | undefined {
    try {
      return this.get(path, follow);
    } catch (error) {
      if (error instanceof Errno) return undefined;
      throw error;
    }
  }

  list(path: string): (readonly [entry: string, node: Vnode])[] {
    const node = this.get(path);
    if (node.kind !== "directory") throw new Errno("ENOTDIR");
    permit(node, R_OK);
    this.accessed(node);
    return this.volume.entries(node);
  }

  /** As with the mount option relatime. */
  accessed(node: Vnode): void {
    if (node.atimeMs <= Math.max(node.mtimeMs, node.ctimeMs)) node.atimeMs = this.nowMs();
  }

  /** `target` is that of a symbolic link. */
  create(syscall: string, at: Location, kind: Kind, mode: number, target = ""): Vnode {
    this.#requireFree(at, kind);
    this.#caller.disk.mayFail("grow");
    const node = this.volume.create(
      kind,
      kind === "symlink" ? mode : mode & ~this.#caller.umask,
      this.nowMs(),
    );
    node.target = target;
    this.#move(undefined, at, node);
    this.#caller.called(syscall, at.path);
    return node;
  }

  link(source: string, path: string): void {
    const node = this.get(source, "before-slash");
    const at = this.locate(path, "never");
    this.#requireFree(at, "file");
    if (node.kind === "directory") throw new Errno("EPERM");
    this.#caller.disk.mayFail("grow");
    this.volume.notify("attrib", undefined, node);
    this.#move(undefined, at, node);
    this.#caller.called("link", at.path);
  }

  unlink(path: string): void {
    const at = this.locate(path, "never");
    const node = existing(at);
    if (isDots(at) || at.isDirectory) throw new Errno("EISDIR");
    permit(at.parent, W_OK);
    if (node.kind === "directory") throw new Errno("EISDIR");
    this.#remove("unlink", at, node);
  }

  removeDirectory(path: string): void {
    const at = this.locate(path, "never");
    const { node } = at;
    if (isDots(at)) throw new Errno(at.entry === "." ? "EINVAL" : "ENOTEMPTY");
    if (node === undefined) throw new Errno("ENOENT");
    permit(at.parent, W_OK);
    if (node.kind !== "directory") throw new Errno("ENOTDIR");
    this.#requireEmpty(node);
    if (!isMountPoint(node)) this.#remove("rmdir", at, node);
  }

  rename(source: string, path: string): void {
    const [from, to] = [this.locate(source, "never"), this.locate(path, "never")];
    const [node, replaced] = [from.node, to.node];
    if (isDots(from) || isDots(to) || isMountPoint(node) || isMountPoint(replaced)) throw new Errno("EBUSY");
    if (node === undefined) throw new Errno("ENOENT");
    const isDirectory = node.kind === "directory";
    if (!isDirectory && (from.isDirectory || to.isDirectory)) throw new Errno("ENOTDIR");
    if (to.path.startsWith(`${from.path}/`)) throw new Errno("EINVAL");
    if (from.path.startsWith(`${to.path}/`)) throw new Errno("ENOTEMPTY");
    if (node === replaced) return;
    permit(from.parent, W_OK);
    permit(to.parent, W_OK);
    if (replaced !== undefined && isDirectory !== (replaced.kind === "directory"))
      throw new Errno(isDirectory ? "ENOTDIR" : "EISDIR");
    if (isDirectory && from.parent !== to.parent) permit(node, W_OK);
    if (isDirectory && replaced !== undefined) this.#requireEmpty(replaced);
    this.#caller.disk.mayFail("change");
    this.#move(from, to, node);
    if (replaced !== undefined) this.#unlinked(replaced);
    this.volume.notify("move-self", undefined, node);
    this.#caller.called("rename", to.path, from.path);
  }

  change(syscall: string, node: Vnode, { dentry }: Named, attributes: Attributes): void {
    this.#caller.disk.mayFail("change");
    const fields = [...Object.keys(attributes), "ctimeMs"] as (keyof Vnode)[];
    const before = Object.fromEntries(fields.map((field) => [field, node[field]]));
    this.#caller.disk.changeAttributes(node.inode, () => Object.assign(node, before));
    Object.assign(node, attributes, { ctimeMs: this.nowMs() });
    this.volume.notify("attrib", dentry.name, node);
    this.#caller.called(syscall, dentry.path);
  }

  #remove(syscall: string, at: Location, node: Vnode): void {
    this.#caller.disk.mayFail("change");
    this.#move(at, undefined, node);
    this.#unlinked(node);
    this.#caller.called(syscall, at.path);
  }

  #move(from: Location | undefined, to: Location | undefined, node: Vnode): void {
    const { volume } = this;
    const [source, target] = [from, to].map((at) => at && nameIn(at.parent.inode, at.entry));
    volume.names.changeInOrder(source, target, node.inode);
    const dentry = source === undefined ? undefined : node.dentries?.get(source);
    if (dentry !== undefined) node.dentries?.delete(dentry.name);
    if (dentry !== undefined && target !== undefined)
      node.dentries?.set(target, Object.assign(dentry, { name: target, path: to?.path }));
    node.ctimeMs = this.nowMs();
    for (const at of [from, to]) if (at !== undefined) at.parent.mtimeMs = at.parent.ctimeMs = node.ctimeMs;
    if (source !== undefined) volume.notify(target === undefined ? "delete" : "moved-from", source);
    if (target !== undefined) volume.notify(source === undefined ? "create" : "moved-to", target);
  }

  #unlinked(node: Vnode): void {
    node.ctimeMs = this.nowMs();
    if (node.kind !== "directory") this.volume.notify("attrib", undefined, node);
    if (node.inode.links === 0) this.volume.notify("delete-self", undefined, node);
  }

  #requireFree({ parent, node, isDirectory }: Location, kind: Kind): void {
    if (node !== undefined) throw new Errno("EEXIST");
    if (isDirectory && kind !== "directory") throw new Errno("ENOENT");
    permit(parent, W_OK);
  }

  #requireEmpty(directory: Vnode): void {
    if (this.volume.entries(directory).length > 0) throw new Errno("ENOTEMPTY");
  }
}

/** How a file was reached. */
export interface Named {
  readonly dentry: Dentry;
}

export function namedBy(at: Location, node: Vnode): Named {
  const name = isDots(at) ? node.inode.path : nameIn(at.parent.inode, at.entry);
  node.dentries ??= new Map();
  const dentry = Object.assign(node.dentries.get(name) ?? { name }, { path: at.path });
  node.dentries.set(name, dentry);
  return { dentry };
}

function isDots({ entry }: Location): boolean {
  return entry === "." || entry === "..";
}

/** The node's directory, which stays. */
function isMountPoint(node: Vnode | undefined): boolean {
  return node?.inode.key === "";
}
