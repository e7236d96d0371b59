/** Opening what is no ordinary file: random devices, pipes by a name, and substitutes. */
import fs from "node:fs";
import { posix } from "node:path";
import { SDK_FILE } from "../../../../../core/result/assertions/antithesis.ts";
import { targetOf } from "../../../../files.ts";
import { AT_FDCWD, E, ERESTARTSYS, O_CLOEXEC, O_NONBLOCK } from "../abi.ts";
import { pathAt, statOf } from "../disk/paths.ts";
import { Output, RandomDevice } from "../files/devices.ts";
import type { File } from "../files/file.ts";
import { Pipe, PipeEnd } from "../files/pipe.ts";
import { SYS } from "../numbers.ts";
import { LIBSTDCXX, openLibstdcxx } from "../random-device.ts";
import { substituteFor } from "../substitutes.ts";
import { type Blocking, type Handlers, PASS, type Result, type Thread } from "../thread.ts";

const { O_RDONLY, O_WRONLY, O_EXCL, S_IFMT, S_IFIFO } = fs.constants;
const [O_ACCMODE, O_PATH, MFD_CLOEXEC] = [3, 0x20_0000, 1];
/** The directory of the file that programs write their assertions to. */
export const ASSERTIONS = "/dev";
const SHOWS_SOCKETS = /^\/proc\/(?:\d+\/(?:task\/\d+\/)?fd\/?|(?:\w+\/)?net\/(?:tcp6?|udp6?|unix))$/;

function open(thread: Thread, directory: number, address: number, flags: number): Result | Blocking {
  const path = pathOf(thread, directory | 0, thread.path(address));
  if (path === "/dev/urandom" || path === "/dev/random") return thread.open(new RandomDevice(), flags);
  // A line that a kill has cut short is no malformed assertion.
  if (path === `${ASSERTIONS}/${SDK_FILE}`)
    return thread.open(
      new Output((line) => thread.kernel.hasEnded || thread.kernel.computer.asserted(line)),
      flags,
    );
  const writes = (flags & O_ACCMODE) !== O_RDONLY;
  if (flags === O_CLOEXEC && LIBSTDCXX.test(path)) return openLibstdcxx(thread);
  if (SHOWS_SOCKETS.test(path)) stopAtLinks(thread);
  const text = substituteFor(thread, path);
  if (text !== undefined) return writes ? -E.EACCES : openText(thread, text, flags);
  const mayBePipe = writes || thread.kernel.computer.storage.hasPipes || /^\/(dev|proc)\//.test(path);
  if (!mayBePipe || flags & (O_EXCL | O_PATH)) return PASS;
  // This look from outside costs less than a call.
  const real = pathAt(thread, directory, address, true);
  if (!/^\/proc\/| \(deleted\)$/.test(real) && !statOf(thread.kernel.machine.root + real)?.isFIFO())
    return PASS;
  const stat = Buffer.alloc(144);
  thread.perform("newfstatat", directory, address, stat);
  if ((stat.readInt32LE(24) & S_IFMT) !== S_IFIFO) return PASS;
  return openPipe(thread, `${stat.readBigUInt64LE(0)} ${stat.readBigUInt64LE(8)}`, flags);
}

/** A path from the working directory stays relative. */
function pathOf({ task }: Thread, directory: number, path: string): string {
  if (path.startsWith("/") || directory === AT_FDCWD) return posix.normalize(path);
  const folder = targetOf(`${task.proc}/fd/${directory}`);
  return folder === undefined ? path : posix.join(folder, path);
}

function openText(thread: Thread, text: string, flags: number): number {
  const fd = thread.perform("memfd_create", "substitute", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
  if (fd >= 0) fs.writeFileSync(`${thread.task.proc}/fd/${fd}`, text);
  return fd;
}

/** The file whose placeholder has this inode, as when a path leads through /dev/stdout or /dev/fd. */
function ownFile(thread: Thread, inode: string): File | undefined {
  for (const fd of thread.process.descriptors.keys()) {
    const { dev, ino } = fs.statSync(`${thread.task.proc}/fd/${fd}`, { bigint: true });
    if (`${dev} ${ino}` === inode) return thread.file(fd);
  }
  return undefined;
}

/** The real pipe is never opened, so one of the host is out of reach. */
function* openPipe(thread: Thread, inode: string, flags: number): Blocking {
  const { kernel, process } = thread;
  const mode = flags & O_ACCMODE;
  const own = ownFile(thread, inode);
  if (own && !(own instanceof PipeEnd)) return process.install(placeholder(thread, flags), own);
  const pipe = own?.pipe ?? kernel.pipes.get(inode) ?? new Pipe();
  if (!own) kernel.pipes.set(inode, pipe);
  if (mode === O_WRONLY && flags & O_NONBLOCK && pipe.readers.size === 0) return -E.ENXIO;
  const [side, other] =
    mode === O_RDONLY ? (["readers", "writers"] as const) : (["writers", "readers"] as const);
  const end = mode > O_WRONLY ? new PipeEnd(pipe, side, other) : new PipeEnd(pipe, side);
  const before = pipe.opened[other];
  thread.hold(end);
  if (!own && !(flags & O_NONBLOCK) && pipe[other].size === 0)
    yield { until: () => pipe.opened[other] > before, interrupt: ERESTARTSYS };
  return thread.open(end, flags, placeholder(thread, flags));
}

/** An end of a new pipe, at the lowest free descriptor. */
function placeholder(thread: Thread, flags: number): number {
  const ends = Buffer.alloc(8);
  const result = thread.perform("pipe2", ends);
  if (result < 0) return result;
  const fd = ends.readInt32LE();
  const reopened = thread.perform("open", `/proc/self/fd/${fd}`, flags & (O_ACCMODE | O_NONBLOCK));
  thread.perform("dup3", reopened, fd, flags & O_CLOEXEC);
  for (const each of [reopened, ends.readInt32LE(4)]) thread.perform("close", each);
  return fd;
}

/** Most programs read links too often to stop for it. Only one that looks for the owners of sockets has to. */
function stopAtLinks({ kernel, process, task }: Thread): void {
  if (!process.stopsAtLinks) kernel.machine.stopAt(task, [SYS.readlink, SYS.readlinkat]);
  process.stopsAtLinks = true;
}

/** The link of a socket or a pipe has its inode, which must be the one that `stat` and /proc/net give. */
function readLink(thread: Thread, directory: number, path: number, out: number, size: number): Result {
  const length = thread.perform();
  const kind = /^(?:socket|pipe):(?=\[\d+\]$)/.exec(thread.read(out, Math.max(0, length)).toString());
  const stat = Buffer.alloc(144);
  if (kind === null || thread.perform("newfstatat", directory, path, stat) < 0) return length;
  const target = Buffer.from(`${kind[0]}[${thread.kernel.computer.storage.inodeOf(stat)}]`).subarray(0, size);
  // Some callers rely on the zeros that were behind the target.
  return thread.write(out, Buffer.concat([target], Math.max(length, target.length))) + target.length;
}

function makeNode({ kernel }: Thread): Result {
  kernel.computer.storage.hasPipes = true;
  return PASS;
}

export const special: Handlers = {
  open: (thread, path, flags) => open(thread, AT_FDCWD, path, flags),
  creat: (thread, path) => open(thread, AT_FDCWD, path, O_WRONLY),
  openat: open,
  readlink: (thread, path, out, size) => readLink(thread, AT_FDCWD, path, out, size),
  readlinkat: readLink,
  mknod: makeNode,
  mknodat: makeNode,
};
