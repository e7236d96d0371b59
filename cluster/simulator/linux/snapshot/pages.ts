/** Which pages a Linux program has of its own, and which of them it has written since its snapshot. */
import { longAt, longs, O_CLOEXEC } from "../kernel/abi.ts";
import type { Task } from "../kernel/machine.ts";
import { SYS } from "../kernel/numbers.ts";
import { must, SHARED, theHost } from "../supervisor/host.ts";
import type { Tracee } from "../supervisor/tracee.ts";
import { inject, opened, refuse, type Span } from "./calls.ts";

const [PAGEMAP_SCAN, PROTECTS, RUN_BYTES] = [0xc060_6610, 1, 24];
const [TRACKED, WRITTEN, FILE_OR_ZERO, PRESENT_OR_SWAPPED] = [1, 2, 36, 24];
const [UFFDIO_API, UFFDIO_REGISTER, UFFD_VERSION] = [0xc018_aa3f, 0xc020_aa00, 0xaa];
const [USER_MODE_ONLY, WP_ASYNC_AND_UNPOPULATED, MODE_WP] = [1, 0xa000, 2];
const USER_SPACE = 0x7fff_ffff_f000;

interface Pages extends Span {
  /** False if they were written, or are not tracked, as in a new mapping or a process that was made again. */
  readonly isClean: boolean;
}

/** Has Linux mark the pages that are written from now on, as rewind.c does. The program keeps no descriptor of it. */
export function trackWrites(task: Tracee, areas: readonly Span[]): void {
  const { call } = theHost();
  const made = inject(task, "userfaultfd", O_CLOEXEC | USER_MODE_ONLY);
  const process = must("pidfd_open", call(SYS.pidfd_open, task.pid));
  const tracker = must("pidfd_getfd", call(SYS.pidfd_getfd, process, made));
  call(SYS.close, process);
  inject(task, "close", made);
  must("userfaultfd", call(SYS.ioctl, tracker, UFFDIO_API, longs(UFFD_VERSION, WP_ASYNC_AND_UNPOPULATED, 0)));
  // An area that Linux refuses stays untracked.
  for (const { start, end } of areas)
    call(SYS.ioctl, tracker, UFFDIO_REGISTER, longs(start, end - start, MODE_WP, 0));
  scan(task, PROTECTS);
}

/** The pages whose contents only this process has. */
export function ownPages(task: Task): Pages[] {
  return scan(task, 0);
}

function scan({ proc }: Task, flags: number): Pages[] {
  const { shared, sharedAt, call } = theHost();
  const room = Math.floor((SHARED.bytes - SHARED.arguments) / RUN_BYTES);
  const range = [0, USER_SPACE, 0, sharedAt + SHARED.arguments, room, 0];
  const query = BigUint64Array.from(
    [96, flags, ...range, FILE_OR_ZERO, FILE_OR_ZERO, PRESENT_OR_SWAPPED, TRACKED | WRITTEN],
    BigInt,
  );
  const count = opened(`${proc}/pagemap`, "r", (fd) => call(SYS.ioctl, fd, PAGEMAP_SCAN, query));
  if (count === room) refuse("memory that is so scattered");
  return Array.from({ length: count }, (_, i) => {
    const [start, end, kind] = [0, 8, 16].map((at) => longAt(shared, SHARED.arguments + RUN_BYTES * i + at));
    return { start: start as number, end: end as number, isClean: kind === TRACKED };
  });
}
