/** The attributes and locks of ordinary files. These handlers get what those of simulated files pass. */
import { constants } from "node:fs";
import { statsOf } from "../../../../files.ts";
import { AT_FDCWD, longAt, longs } from "../abi.ts";
import { absolute, pathAt, statOf } from "../disk/paths.ts";
import { ACCESSED, CHANGED, FIRST_TIMES, MODIFIED, present, type Times, touch } from "../disk/times.ts";
import type { CallName } from "../numbers.ts";
import { type Handlers, PASS, type Thread } from "../thread.ts";

/** These stop only where it matters which files a program looks at. */
export const LOOKUPS = "getdents getdents64 access faccessat faccessat2 readlink readlinkat chdir".split(
  " ",
) as CallName[];
/** Linux performs these without a stop. */
export const UNSTOPPED_ON_FILES = `${LOOKUPS.join(" ")} pread64 preadv lseek fadvise64 readahead sync_file_range getcwd
  fchdir chown fchown lchown fchownat umask getxattr lgetxattr fgetxattr listxattr llistxattr flistxattr setxattr
  lsetxattr fsetxattr removexattr lremovexattr fremovexattr`;

const STAT = { bytes: 144, device: 0, inode: 8, mode: 24, accessed: 72 };
const [UTIME_NOW, UTIME_OMIT, AT_SYMLINK_NOFOLLOW] = [0x3fff_ffff, 0x3fff_fffe, 0x100];
/** An ext4 of 4 GB, half of it free. */
const FILE_SYSTEM = Buffer.concat(
  [longs(0xef53, 4_096, 2 ** 20, 2 ** 19, 2 ** 19, 2 ** 20, 2 ** 19, 0, 255, 4_096, 0x20)],
  120,
);
const [LOCK_NB, F_SETLKW, F_OFD_SETLKW] = [4, 7, 38];

/** Installed files keep their time of change, by which Python and the JVM validate their caches. */
function stat(thread: Thread, out: number): number {
  const result = thread.perform();
  if (result < 0) return result;
  const { storage } = thread.kernel.computer;
  const bytes = thread.read(out, STAT.bytes);
  const isOwn = longAt(bytes, STAT.device) === storage.device;
  const isRegular = (bytes.readUInt32LE(STAT.mode) & constants.S_IFMT) === constants.S_IFREG;
  const isInstalled = isRegular && !isOwn && storage.predates(longAt(bytes, 104), longAt(bytes, 112));
  const times = storage.times.get(
    `${longAt(bytes, STAT.device)} ${Number(bytes.readBigUInt64LE(STAT.inode))}`,
  );
  if (isInstalled) FIRST_TIMES.copy(bytes, STAT.accessed, 0, MODIFIED);
  else bytes.set(times ?? FIRST_TIMES, STAT.accessed);
  bytes.set(isOwn ? longs(1) : longs(2, storage.inodeOf(bytes)));
  return thread.write(out, bytes);
}

/** Performs a call that changes attributes. Returns the file's times, or an error. */
function change(thread: Thread, setsMode: boolean, fd: number, address: number, flags = 0): Times | number {
  const { storage } = thread.kernel.computer;
  const path = address ? pathAt(thread, fd, address, !(flags & AT_SYMLINK_NOFOLLOW)) : absolute(thread, fd);
  const mode = statOf(thread.kernel.machine.root + path)?.mode;
  const result = thread.perform();
  if (result < 0) return result;
  // The model lists the files that have changed.
  const node = storage.mirror.at(path);
  const times = address
    ? storage.timesAt(path)
    : storage.timesOf(statsOf(`${thread.task.proc}/fd/${fd | 0}`));
  const before = Buffer.from(times);
  if (node)
    storage.mirror.disk.changeAttributes(node.inode, () => {
      if (!setsMode) before.copy(times);
      else if (mode !== undefined) storage.restoreMode(node, mode);
    });
  touch(times, thread.kernel, CHANGED);
  return times;
}

function setMode(thread: Thread, fd: number, path: number): number {
  const times = change(thread, true, fd, path);
  return typeof times === "number" ? times : 0;
}

/** `unit` is that of the fractions, in nanoseconds; 0 if there are none. */
function setTimes(thread: Thread, fd: number, path: number, given: number, unit: number, flags = 0): number {
  const times = change(thread, false, fd, path, flags);
  if (typeof times === "number") return times;
  const bytes = given === 0 ? undefined : thread.read(given, unit ? 32 : 16);
  for (const at of [ACCESSED, MODIFIED]) {
    const fraction = bytes && unit && longAt(bytes, at + 8) * unit;
    if (bytes === undefined || fraction === UTIME_NOW) times.set(present(thread.kernel), at);
    else if (fraction !== UTIME_OMIT) times.set(longs(longAt(bytes, unit ? at : at / 2), fraction ?? 0), at);
  }
  return 0;
}

export const disk: Handlers = {
  ...Object.fromEntries(LOOKUPS.map((name) => [name, () => PASS])),
  stat: (thread, _path, out) => stat(thread, out),
  lstat: (thread, _path, out) => stat(thread, out),
  fstat: (thread, _fd, out) => stat(thread, out),
  newfstatat: (thread, _directory, _path, out) => stat(thread, out),
  statfs: (thread, _path, out) => thread.perform() || thread.write(out, FILE_SYSTEM),
  fstatfs: (thread, _fd, out) => thread.perform() || thread.write(out, FILE_SYSTEM),
  chmod: (thread, path) => setMode(thread, AT_FDCWD, path),
  fchmod: (thread, fd) => setMode(thread, fd, 0),
  fchmodat: setMode,
  utime: (thread, path, times) => setTimes(thread, AT_FDCWD, path, times, 0),
  utimes: (thread, path, times) => setTimes(thread, AT_FDCWD, path, times, 1_000),
  futimesat: (thread, fd, path, times) => setTimes(thread, fd, path, times, 1_000),
  utimensat: (thread, fd, path, times, flags) => setTimes(thread, fd, path, times, 1, flags),
  flock: (thread, fd, how) =>
    how & LOCK_NB ? PASS : thread.retry(() => thread.perform("flock", fd, how | LOCK_NB)),
  fcntl: (thread, fd, command, lock) =>
    command === F_SETLKW || command === F_OFD_SETLKW
      ? thread.retry(() => thread.perform("fcntl", fd, command - 1, lock))
      : PASS,
};
