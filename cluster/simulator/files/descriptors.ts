/** The open files of one process, and the system calls on them. */
import { PAGE } from "../../disk/contents.ts";
import { callerOf, type SyncCaller } from "../../disk/drive.ts";
import type { Inode } from "../../disk/inode.ts";
import { fsConstants } from "./constants.ts";
import { Errno } from "./errno.ts";
import { existing, type Location, permit } from "./lookup.ts";
import { type Caller, type FileTree, type Named, namedBy } from "./tree.ts";
import type { Vnode } from "./volume.ts";

export interface Device {
  write(bytes: Uint8Array): void;
  /** Fills `bytes`, and returns how many. */
  read(bytes: Uint8Array): number;
}

export interface Transfer {
  readonly bytes: Buffer;
  readonly position: number | undefined;
}

export interface OpenFile extends Named {
  readonly node: Vnode;
  readonly flags: number;
  /** The contents of a regular file. They are not the node's inode if they are read from this machine. */
  readonly contents: Inode | undefined;
  readonly device: Device | undefined;
  readonly syncCaller: SyncCaller;
  position: number;
  /** The thread that has opened it. The standard streams have none. */
  opener?: Caller;
}

const {
  O_RDONLY,
  O_WRONLY,
  O_RDWR,
  O_CREAT,
  O_EXCL,
  O_TRUNC,
  O_APPEND,
  O_DIRECT,
  O_DIRECTORY,
  O_NOFOLLOW,
  R_OK,
  W_OK,
} = fsConstants;
/** Files are kept in memory, holes included. */
const LARGEST = 1 << 30;

export const STANDARD_STREAMS = ["/dev/stdin", "/dev/stdout", "/dev/stderr"] as const;

export class Descriptors {
  readonly #tree: FileTree;
  readonly #caller: Caller;
  readonly #devices: ReadonlyMap<string, Device>;
  readonly #open: Map<number, OpenFile>;

  /** The threads of a process share `open`. */
  constructor(
    tree: FileTree,
    caller: Caller,
    devices: ReadonlyMap<string, Device>,
    open = new Map<number, OpenFile>(),
  ) {
    this.#open = open;
    this.#tree = tree;
    this.#caller = caller;
    this.#devices = devices;
    for (const [fd, path] of STANDARD_STREAMS.entries())
      if (!open.has(fd)) open.set(fd, this.#opened(path, O_RDWR, 0));
  }

  open(path: string, flags: number, mode: number, lowest: number): number {
    const file = this.#opened(path, flags, mode);
    if (flags & O_DIRECT) this.#caller.ignored("O_DIRECT");
    file.opener = this.#caller;
    let fd = lowest;
    while (this.#open.has(fd)) fd++;
    this.#open.set(fd, file);
    return fd;
  }

  get(fd: number): OpenFile {
    const file = this.#open.get(fd);
    if (file === undefined) throw new Errno("EBADF");
    return file;
  }

  close(fd: number): void {
    this.get(fd);
    this.#open.delete(fd);
  }

  read(file: OpenFile, { bytes, position }: Transfer): number {
    const { node, contents, device } = file;
    if ((file.flags & O_WRONLY) !== 0) throw new Errno("EBADF");
    if (device !== undefined) return device.read(bytes);
    if (contents === undefined) throw new Errno("EISDIR");
    const from = position ?? file.position;
    if (node.origin === undefined) this.#caller.disk.mayFail("read");
    const found = (node.origin === undefined ? node.inode : contents).read(from, bytes.length);
    bytes.set(found);
    if (position === undefined) file.position += found.length;
    this.#tree.accessed(node);
    return found.length;
  }

  /** Returns how many bytes it has written, which may be fewer on a full disk. */
  write(file: OpenFile, { bytes: given, position }: Transfer): number {
    if (!writes(file.flags)) throw new Errno("EBADF");
    file.device?.write(given);
    const inode = file.contents;
    if (inode === undefined || given.length === 0) return given.length;
    const at = (file.flags & O_APPEND) !== 0 ? inode.size : (position ?? file.position);
    this.#requireRoom(at + given.length);
    const { disk } = this.#caller;
    const grows = at + given.length > inode.size;
    const short = grows ? disk.shortWrite(inode, at, given.length) : undefined;
    disk.mayFail(grows && short === undefined ? "grow" : "change");
    const bytes = short === undefined ? given : given.subarray(0, short);
    const end = at + bytes.length;
    if (position === undefined) file.position = end;
    this.#modified(file);
    // Linux copies page by page, and gives up between two if the process is killed.
    const cut = Math.max(0, end - 1 - ((end - 1) % PAGE) - at);
    if (cut > 0) {
      inode.write(at, bytes.subarray(0, cut));
      this.#caller.called("partial write", file.dentry.path);
      if (!this.#caller.alive) return cut;
    }
    inode.write(at + cut, bytes.subarray(cut));
    this.#caller.called("write", file.dentry.path);
    return bytes.length;
  }

  truncate(file: OpenFile, size: number): void {
    if (file.contents === undefined || !writes(file.flags)) throw new Errno("EINVAL");
    this.#resize(file, size);
  }

  #resize(file: OpenFile, size: number): void {
    this.#requireRoom(size);
    this.#caller.disk.mayFail("change");
    file.node.inode.truncate(size);
    this.#modified(file);
    this.#caller.called("truncate", file.dentry.path);
  }

  #modified(file: OpenFile): void {
    const { node } = file;
    this.#caller.disk.journal?.touch(node.inode);
    node.mtimeMs = node.ctimeMs = this.#tree.nowMs();
    this.#tree.volume.notify("modify", file.dentry.name, node);
  }

  #requireRoom(size: number): void {
    if (size > LARGEST)
      this.#caller.refuse("a file of more than 1 GiB", "make it smaller, or use --place processes");
  }

  #opened(path: string, flags: number, mode: number): OpenFile {
    const tree = this.#tree;
    const has = (flag: number): boolean => (flags & flag) === flag;
    const isExclusive = has(O_CREAT | O_EXCL);
    const follow = has(O_NOFOLLOW) ? "before-slash" : "always";
    const at = tree.locate(path, isExclusive || (has(O_CREAT) && path.endsWith("/")) ? "never" : follow);
    if (has(O_CREAT) && at.isDirectory && !/^\.\.?$/.test(at.entry)) throw new Errno("EISDIR");
    if (has(O_CREAT) && (at.node === undefined || isExclusive))
      return this.#fileAt(at, tree.create("create", at, "file", mode & 0o7777), flags);
    const node = existing(at);
    const changes = writes(flags) || has(O_TRUNC);
    if (node.kind !== "directory" && has(O_DIRECTORY)) throw new Errno("ENOTDIR");
    if (node.kind === "directory" && (changes || has(O_CREAT))) throw new Errno("EISDIR");
    if (node.kind === "symlink") throw new Errno("ELOOP");
    permit(node, (has(O_WRONLY) ? 0 : R_OK) | (changes ? W_OK : 0));
    if (node.kind === "socket") throw new Errno("ENXIO");
    if (changes) tree.volume.copyUp(node);
    const file = this.#fileAt(at, node, flags);
    if (has(O_TRUNC) && node.kind === "file") this.#resize(file, 0);
    return file;
  }

  #fileAt(at: Location, node: Vnode, flags: number): OpenFile {
    return {
      ...namedBy(at, node),
      node,
      flags,
      contents: node.kind === "file" ? this.#tree.volume.contentsOf(node) : undefined,
      device: node.kind === "device" ? this.#devices.get(node.target) : undefined,
      syncCaller: callerOf(node.inode),
      position: 0,
    };
  }
}

function writes(flags: number): boolean {
  return (flags & (O_WRONLY | O_RDWR)) !== O_RDONLY;
}
