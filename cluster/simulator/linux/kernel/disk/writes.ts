/** The calls that change the contents of a file, or make them durable. */
import fs from "node:fs";
import { DiskError } from "../../../../../core/runtime/runtime.ts";
import { callerOf, type SyncCaller } from "../../../../disk/drive.ts";
import type { Inode } from "../../../../disk/inode.ts";
import { type Metadata, syncOfWrites } from "../../../../disk/journal.ts";
import type { SyncRequest } from "../../../files/disk.ts";
import { AT_FDCWD, E, fail, O_DIRECT, PAGE } from "../abi.ts";
import { lengthOf, type Span, spansAt } from "../calls/io.ts";
import { Description } from "../files/file.ts";
import { mappingAt } from "../mappings.ts";
import { PLAIN_FILE } from "../sure.ts";
import { type Blocking, type Handler, type Handlers, PASS, type Thread } from "../thread.ts";
import type { Vnode } from "./mirror.ts";
import { absolute, pathAt } from "./paths.ts";
import { type Times, touch } from "./times.ts";

const { O_APPEND } = fs.constants;
const [F_SETFL, PROT_WRITE, MS_SYNC, KEEP_SIZE, PUNCH_HOLE, RWF_APPEND] = [4, 2, 4, 1, 2, 0x10];

/** An ordinary file. One that is open only for reading is followed from the disk's first write error on. */
export class SyncedFile extends Description {
  readonly caller: SyncCaller | undefined;

  constructor(caller: SyncCaller | undefined) {
    super();
    this.caller = caller;
  }
}

/** An ordinary file that is open for writing. */
export class OpenFile extends SyncedFile {
  /** Undefined for a file in memory. */
  readonly node: Vnode | undefined;
  readonly times: Times;
  flags: number;

  constructor(node: Vnode | undefined, times: Times, flags: number) {
    super(node && callerOf(node.inode));
    this.node = node;
    this.times = times;
    this.flags = flags;
  }
}

export function openFile({ process }: Thread, fd: number): OpenFile | undefined {
  const description = process.descriptors.get(fd | 0);
  return description instanceof OpenFile ? description : undefined;
}

/** Makes the call fail if the disk's faults say so. */
export function mayFail({ kernel }: Thread, grows: boolean): void {
  try {
    kernel.computer.storage.mirror.disk.mayFail(grows ? "grow" : "change");
  } catch (error) {
    if (error instanceof DiskError) fail(E[error.code]);
    throw error;
  }
}

/** Ends a call that has changed the disk. Other threads run only now, so that the change is atomic. */
export function* changed({ kernel }: Thread, call: string, path: string, isDirect = false): Blocking<void> {
  const { mirror } = kernel.computer.storage;
  kernel.computer.called(call, mirror.canonical(path));
  const delay = isDirect ? mirror.disk.slowness() : 0;
  if (delay > 0 || kernel.hasEnded) yield { deadline: kernel.now + delay };
}

function onDisk(
  handler: (thread: Thread, file: OpenFile, node: Vnode, a: number, b: number, c: number) => Blocking,
): Handler {
  return (thread, fd, a, b, c) => {
    const file = openFile(thread, fd);
    if (file?.node) return handler(thread, file, file.node, a, b, c);
    if (file) touch(file.times, thread.kernel);
    return PASS;
  };
}

/** Without a `request`, it is the present call that writes. */
function* write(
  thread: Thread,
  file: OpenFile,
  node: Vnode,
  spans: readonly Span[],
  position?: number,
  request?: { readonly fd: number; readonly flags: number },
): Blocking<number> {
  const { kernel, task } = thread;
  const { mirror } = kernel.computer.storage;
  const [fd, length, path] = [request?.fd ?? task.argument(0) | 0, lengthOf(spans), mirror.pathOf(node)];
  const flags = file.flags | (request?.flags ?? 0);
  if (length <= 0) return request ? 0 : thread.perform();
  const inode = mirror.load(node);
  const waitsFor = syncOfWrites(flags);
  if (!waitsFor) thread.process.sure.kinds[fd] = PLAIN_FILE;
  const start = flags & O_APPEND ? inode.size : (position ?? task.positionOf(fd));
  const grows = start + length > node.reserved && inode.grows(start, length);
  // Direct writes have to stay aligned.
  const short =
    grows && !(flags & O_DIRECT) && !request ? mirror.disk.shortWrite(inode, start, length) : undefined;
  mayFail(thread, grows && short === undefined);
  let end = start;
  const note = (parts: readonly Span[], count: number): number => {
    const limit = end + count;
    for (const [address, most] of parts) {
      if (end >= limit) break;
      const bytes = thread.read(address, Math.min(most, limit - end));
      inode.write(end, bytes);
      end += bytes.length;
    }
    if (count <= 0) return count;
    touch(file.times, kernel);
    mirror.disk.journal?.touch(inode);
    return count;
  };
  const writePart = (address: number, count: number): number =>
    note(
      [[address, count]],
      thread.perform(position === undefined ? "write" : "pwrite64", fd, address, count, end),
    );
  // Linux copies page by page, and gives up between two if the process is killed.
  const cut = length - 1 - ((start + length - 1) % PAGE);
  const [address] = spans[0] as Span;
  const isSplit = short === undefined && cut > 0 && spans.length === 1 && kernel.computer.isAimedAt();
  const whole = (): number => {
    if (request === undefined && short === undefined) return thread.perform();
    const parts = short === undefined ? spans : firstBytes(spans, short);
    return thread.perform(
      position === undefined ? "writev" : "pwritev",
      fd,
      parts.flat(),
      parts.length,
      start,
    );
  };
  const result = isSplit ? writePart(address, cut) : note(spans, whole());
  if (result <= 0) return result;
  if (isSplit && result === cut) {
    kernel.computer.called("partial write", path);
    if (kernel.hasEnded) return cut;
    writePart(address + cut, length - cut);
  }
  yield* changed(thread, "write", path, !waitsFor && (flags & O_DIRECT) !== 0);
  const range = { caller: file.caller, from: start, to: end };
  return (waitsFor && (yield* sync(thread, [inode], path, { waitsFor, ...range }))) || end - start;
}

function firstBytes(spans: readonly Span[], count: number): Span[] {
  let left = count;
  return spans.map(([address, length]) => {
    const taken = Math.min(length, left);
    left -= taken;
    return [address, taken];
  });
}

/** A write that the present call asks for. `flags` are added to those that the file was opened with. */
export function writeAt(
  thread: Thread,
  fd: number,
  spans: readonly Span[],
  position: number,
  flags: number,
): number | Blocking<number> {
  const file = openFile(thread, fd);
  if (file?.node) return write(thread, file, file.node, spans, position, { fd, flags });
  if (file) touch(file.times, thread.kernel);
  return thread.perform(
    "pwritev2",
    fd,
    spans.flat(),
    spans.length,
    position,
    0,
    flags & O_APPEND ? RWF_APPEND : 0,
  );
}

export function resize(node: Vnode, size: number): void {
  node.inode.truncate(size);
  node.reserved = Math.min(node.reserved, size);
}

function* truncate(thread: Thread, node: Vnode, size: number, times: () => Times): Blocking {
  const { mirror } = thread.kernel.computer.storage;
  mirror.load(node);
  mayFail(thread, false);
  const result = thread.perform();
  if (result < 0) return result;
  resize(node, size);
  mirror.disk.journal?.touch(node.inode);
  touch(times(), thread.kernel);
  yield* changed(thread, "truncate", mirror.pathOf(node));
  return 0;
}

/** Room is only promised, since logs reserve far more memory than a run fills. */
function* allocate(
  thread: Thread,
  file: OpenFile,
  node: Vnode,
  mode: number,
  from: number,
  length: number,
): Blocking {
  const { mirror } = thread.kernel.computer.storage;
  const [inode, end] = [mirror.load(node), from + length];
  if (from < 0 || length <= 0) return -E.EINVAL;
  const punches = (mode | 0) === (PUNCH_HOLE | KEEP_SIZE);
  if (mode & ~KEEP_SIZE && !punches) return -E.EOPNOTSUPP;
  mayFail(thread, !punches && end > node.reserved && inode.grows(from, length));
  const size = mode & KEEP_SIZE ? inode.size : Math.max(inode.size, end);
  const result = punches ? thread.perform() : thread.perform("ftruncate", thread.task.argument(0), size);
  if (result < 0) return result;
  if (size > inode.size) mirror.disk.journal?.allocate(inode);
  else mirror.disk.journal?.touch(inode, "layout");
  inode.truncate(size);
  node.reserved = punches ? Math.min(node.reserved, from) : Math.max(node.reserved, end);
  for (const page of punches ? inode.pages() : []) {
    const [first, last] = [Math.max(page, from), Math.min(page + PAGE, end, size)];
    if (first < last) inode.write(first, new Uint8Array(last - first));
  }
  touch(file.times, thread.kernel);
  yield* changed(thread, "fallocate", mirror.pathOf(node));
  return 0;
}

function* sync(
  { kernel }: Thread,
  inodes: readonly Inode[],
  path: string,
  request: SyncRequest,
): Blocking<number> {
  const { latency, complete } = kernel.computer.storage.mirror.disk.startSync(inodes, request);
  yield { deadline: kernel.now + latency };
  if (complete === undefined) return -E.EIO;
  complete();
  kernel.computer.called("fsync", path);
  return 0;
}

export function syncFile(thread: Thread, fd: number, waitsFor: Metadata): number | Blocking<number> {
  if (thread.file(fd)) return -E.EINVAL;
  const { storage } = thread.kernel.computer;
  const { mirror } = storage;
  const node = openFile(thread, fd)?.node ?? mirror.at(absolute(thread, fd));
  // The host's files are not synced for real.
  if (node === undefined) return thread.process.has(fd | 0) ? 0 : -E.EBADF;
  const path = mirror.pathOf(node);
  if (node.mapped === "writable") noteStores(thread, node);
  return sync(thread, [node.inode], path, { waitsFor, caller: callerAt(thread, fd, node.inode) });
}

/** A description that is not followed was opened before any write error. */
function callerAt({ process }: Thread, fd: number, file: Inode): SyncCaller | undefined {
  const description = process.descriptors.get(fd | 0);
  if (description instanceof SyncedFile) return description.caller;
  if (!file.writeErrors.any) return undefined;
  const caller = { file, cursor: { seen: 0 } };
  process.install(fd | 0, new SyncedFile(caller));
  return caller;
}

/** Gives the disk what was stored through the file's mappings. */
function noteStores({ kernel }: Thread, node: Vnode, from?: number, to?: number): void {
  const { storage } = kernel.computer;
  const { mirror } = storage;
  if (!mirror.catchUp(node, from, to)) return;
  touch(storage.timesAt(mirror.pathOf(node)), kernel);
  mirror.disk.journal?.touch(node.inode);
}

function syncAll(thread: Thread, caller?: SyncCaller): Blocking<number> {
  return sync(thread, thread.kernel.computer.storage.mirror.inodes(), "/", {
    waitsFor: "attributes",
    caller,
  });
}

export const writes: Handlers = {
  write: onDisk((thread, file, node, address, length) => write(thread, file, node, [[address, length]])),
  pwrite64: onDisk((thread, file, node, address, length, at) =>
    write(thread, file, node, [[address, length]], at),
  ),
  writev: onDisk((thread, file, node, list, count) =>
    write(thread, file, node, spansAt(thread, list, count | 0)),
  ),
  pwritev: onDisk((thread, file, node, list, count, at) =>
    write(thread, file, node, spansAt(thread, list, count | 0), at),
  ),
  ftruncate: onDisk((thread, file, node, size) => truncate(thread, node, size, () => file.times)),
  truncate(thread, address, size) {
    const { storage } = thread.kernel.computer;
    const path = pathAt(thread, AT_FDCWD, address, true);
    const node = storage.mirror.at(path);
    return node ? truncate(thread, node, size, () => storage.timesAt(path)) : PASS;
  },
  fallocate: onDisk(allocate),
  fcntl(thread, fd, command, flags) {
    const file = openFile(thread, fd);
    if (file && command === F_SETFL) file.flags = (file.flags & ~O_APPEND) | (flags & O_APPEND);
    return PASS;
  },
  /** Only shared mappings of files stop. */
  mmap(thread, _address, _length, protection, _flags, fd) {
    const { storage } = thread.kernel.computer;
    const file = openFile(thread, fd);
    if (file?.node === undefined) return PASS;
    const { node } = file;
    const address = thread.perform();
    const mapping = mappingAt(thread.task, address);
    if (mapping === undefined) return address;
    storage.mirror.load(node);
    storage.mapped.set(mapping.file, file);
    node.mapped = protection & PROT_WRITE ? "writable" : (node.mapped ?? "readable");
    return address;
  },
  *msync(thread, address, length, flags) {
    const { storage } = thread.kernel.computer;
    const end = address + Math.ceil(length / PAGE) * PAGE;
    let result = thread.perform();
    for (let at = address; flags & MS_SYNC && result === 0 && at < end;) {
      const mapping = mappingAt(thread.task, at);
      if (mapping === undefined) break;
      const [from, to] = [mapping.offset, mapping.offset + Math.min(end, mapping.end) - at];
      const { node, caller } = (mapping.isShared && storage.mapped.get(mapping.file)) || {};
      at = mapping.end;
      if (node === undefined) continue;
      const path = storage.mirror.pathOf(node);
      node.mapped = "writable";
      noteStores(thread, node, from, to);
      result = yield* sync(thread, [node.inode], path, { waitsFor: "layout", caller, from, to });
    }
    return result;
  },
  fsync: (thread, fd) => syncFile(thread, fd, "attributes"),
  fdatasync: (thread, fd) => syncFile(thread, fd, "layout"),
  syncfs: (thread) => syncAll(thread, callerOf(thread.kernel.computer.storage.mirror.disk)),
  *sync(thread) {
    yield* syncAll(thread);
    return 0;
  },
};
