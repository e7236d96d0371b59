/** Waiting for several files. Real files are always ready. */
import type { Nanos } from "../../../../../core/history/op.ts";
import { MICROSECOND, MILLISECOND } from "../../../../../core/runtime/runtime.ts";
import { E, ERR, fail, HUP, IN, longAt, OUT, timeBytes } from "../abi.ts";
import { Epoll, withSynonyms } from "../files/epoll.ts";
import type { Blocking, Handlers, Thread } from "../thread.ts";
import { pollTimeoutOf } from "./go.ts";

const [NVAL, EVENT_BYTES] = [0x20, 12];
/** The events that count for each set of select. */
const SELECTED = [IN | HUP | ERR, OUT | ERR, 0];

const milliseconds = (timeout: number): Nanos => ((timeout | 0) < 0 ? Infinity : (timeout | 0) * MILLISECOND);

function pollerOf(thread: Thread, fd: number): () => number {
  const file = thread.file(fd);
  if (file) return () => (thread.file(fd) ?? file).poll(thread);
  const events = fd < 0 ? 0 : thread.process.has(fd) ? IN | OUT : NVAL;
  return () => events;
}

function* awaitAny(thread: Thread, until: () => boolean, timeout: Nanos, mask: number): Blocking<void> {
  if ((timeout > 0 || mask !== 0) && !until())
    yield { until, deadline: thread.kernel.now + timeout, interrupt: E.EINTR, mask };
}

/** Gives `body` the timeout at `address`, and writes back what is left of it. */
function* timed(thread: Thread, address: number, unit: number, body: (timeout: Nanos) => Blocking): Blocking {
  const { kernel, process, task } = thread;
  const timeout = thread.time(address, unit);
  const deadline = kernel.now + timeout;
  try {
    return yield* body(timeout);
  } finally {
    if (address && process.threads.has(thread))
      task.write(address, timeBytes(Math.max(0, deadline - kernel.now), unit));
  }
}

function epollAt(thread: Thread, fd: number): Epoll {
  const epoll = thread.file(fd);
  return epoll instanceof Epoll ? epoll : fail(thread.process.has(fd | 0) ? E.EINVAL : E.EBADF);
}

function* epollWait(
  thread: Thread,
  fd: number,
  out: number,
  most: number,
  timeout: Nanos,
  mask: number,
): Blocking {
  if ((most | 0) <= 0) return -E.EINVAL;
  const epoll = epollAt(thread, fd);
  thread.process.likelyEpoll = fd | 0;
  const until = (): boolean => epoll.poll(thread) !== 0;
  if (timeout > 0 && !until())
    yield { until, deadline: thread.kernel.now + timeout, interrupt: E.EINTR, mask };
  if (!until()) return 0;
  const events = epoll.collect(thread, most | 0);
  return (
    thread.write(out, events.length === 1 ? (events[0] as Buffer) : Buffer.concat(events)) + events.length
  );
}

function* poll(thread: Thread, address: number, count: number, timeout: Nanos, mask: number): Blocking {
  const table = thread.read(address, 8 * (count >>> 0));
  const entries = Array.from({ length: count >>> 0 }, (_, i) => {
    const [poller, wanted] = [pollerOf(thread, table.readInt32LE(8 * i)), table.readUInt16LE(8 * i + 4)];
    return () => withSynonyms(poller()) & (wanted | ERR | HUP | NVAL);
  });
  yield* awaitAny(thread, () => entries.some((entry) => entry()), timeout, mask);
  const found = entries.map((entry) => entry());
  for (const [i, events] of found.entries()) table.writeUInt16LE(events, 8 * i + 6);
  return thread.write(address, table) + found.filter(Boolean).length;
}

function* select(
  thread: Thread,
  count: number,
  addresses: readonly number[],
  timeout: Nanos,
  mask: number,
): Blocking {
  if (count < 0) return -E.EINVAL;
  const sets = addresses.map((address) => ({
    address,
    bits: thread.read(address, address && 8 * Math.ceil(count / 64)),
  }));
  const asked: { readonly fd: number; readonly bits: Buffer; isReady(): number }[] = [];
  for (const [i, { bits }] of sets.entries())
    for (let fd = 0; fd < count && bits.length > 0; fd++) {
      if (!(bits.readUInt8(fd >> 3) & (1 << (fd & 7)))) continue;
      const poller = pollerOf(thread, fd);
      if (poller() === NVAL) return -E.EBADF;
      asked.push({ fd, bits, isReady: () => poller() & (SELECTED[i] as number) });
    }
  yield* awaitAny(thread, () => asked.some(({ isReady }) => isReady()), timeout, mask);
  const found = asked.filter(({ isReady }) => isReady());
  for (const { bits } of sets) bits.fill(0);
  for (const { fd, bits } of found) bits[fd >> 3] = bits.readUInt8(fd >> 3) | (1 << (fd & 7));
  for (const { address, bits } of sets) thread.write(address, bits);
  return found.length;
}

export const polling: Handlers = {
  epoll_create: (thread) => thread.open(new Epoll(), 0),
  epoll_create1: (thread) => thread.open(new Epoll(), 0),
  epoll_ctl(thread, epoll, operation, fd, event) {
    const file = thread.file(fd);
    if (!file) return thread.process.has(fd | 0) && thread.process.has(epoll | 0) ? -E.EPERM : -E.EBADF;
    epollAt(thread, epoll).control(operation | 0, fd | 0, file, () => thread.read(event, EVENT_BYTES));
    return 0;
  },
  epoll_wait: (thread, fd, out, most, timeout) => epollWait(thread, fd, out, most, milliseconds(timeout), 0),
  epoll_pwait: (thread, fd, out, most, timeout, mask) =>
    epollWait(thread, fd, out, most, milliseconds(pollTimeoutOf(thread, timeout | 0)), mask),
  epoll_pwait2: (thread, fd, out, most, timeout, mask) =>
    epollWait(thread, fd, out, most, thread.time(timeout), mask),
  poll: (thread, table, count, timeout) => poll(thread, table, count, milliseconds(timeout), 0),
  ppoll: (thread, table, count, time, mask) =>
    timed(thread, time, 1, (timeout) => poll(thread, table, count, timeout, mask)),
  select: (thread, count, reads, writes, errors, time) =>
    timed(thread, time, MICROSECOND, (timeout) =>
      select(thread, count | 0, [reads, writes, errors], timeout, 0),
    ),
  pselect6: (thread, count, reads, writes, errors, time, masks) =>
    timed(thread, time, 1, (timeout) =>
      select(thread, count | 0, [reads, writes, errors], timeout, masks && longAt(thread.read(masks, 8), 0)),
    ),
};
