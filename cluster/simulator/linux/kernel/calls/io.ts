/** Reading and writing simulated files. */
import { Buffer } from "node:buffer";
import type { Nanos } from "../../../../../core/history/op.ts";
import { E, ERESTARTSYS, ERR, Failure, fail, HUP, IN, longAt, longs, OUT, SIG } from "../abi.ts";
import { LinuxFile } from "../files/events.ts";
import { discard, type Envelope, type File } from "../files/file.ts";
import { Socket } from "../sockets/socket.ts";
import { TcpSocket } from "../sockets/tcp.ts";
import { ROOMY_SOCKET } from "../sure.ts";
import {
  type Blocking,
  type Handler,
  type Handlers,
  PASS,
  type Result,
  type Thread,
  type Wait,
} from "../thread.ts";

export const MSG = {
  OOB: 1,
  PEEK: 2,
  CTRUNC: 8,
  TRUNC: 0x20,
  DONTWAIT: 0x40,
  WAITALL: 0x100,
  ERRQUEUE: 0x2000,
  NOSIGNAL: 0x4000,
  MORE: 0x8000,
  WAITFORONE: 0x1_0000,
  CLOEXEC: 0x4000_0000,
} as const;
const [MOST_SPANS, SEEK_CUR] = [1_024, 1];
/** A write is copied in pieces of this size, since a file may take little of it. No message is longer. */
const PIECE = 256 * 1024;

export type Span = readonly [address: number, length: number];

export function lengthOf(spans: readonly Span[]): number {
  return spans.reduce((sum, span) => sum + span[1], 0);
}

/** Reads an array of iovec. */
export function spansAt(thread: Thread, address: number, count: number): Span[] {
  if (count > MOST_SPANS) fail(E.EINVAL);
  const bytes = thread.read(address, 16 * count);
  return Array.from({ length: count }, (_, i) => [longAt(bytes, 16 * i), longAt(bytes, 16 * i + 8)]);
}

function slice(spans: readonly Span[], from: number, length: number): Span[] {
  const found: Span[] = [];
  let at = 0;
  for (const span of spans) {
    const start = Math.max(from - at, 0);
    const end = Math.min(from + length - at, span[1]);
    if (start < end) found.push([(span[0] || fail(E.EFAULT)) + start, end - start]);
    at += span[1];
  }
  return found;
}

function gather(thread: Thread, spans: readonly Span[]): Buffer {
  const first = spans[0];
  if (first !== undefined && spans.length === 1) return thread.read(first[0], first[1]);
  return Buffer.concat(spans.map((span) => thread.read(span[0], span[1])));
}

/** A handler for calls whose first argument is a simulated file. */
export function onFile(
  handler: (
    thread: Thread,
    file: File,
    ...args: [number, number, number, number, number]
  ) => Result | Blocking,
): Handler {
  return (thread, fd, a, b, c, d, e) => {
    const file = thread.file(fd);
    return file ? handler(thread, file, a, b, c, d, e) : PASS;
  };
}

/** Blocks until the file is ready for IN or OUT. Returns false if it may not wait that long. */
export function* ready(thread: Thread, file: File, event: number, flags = 0): Blocking<boolean> {
  if (!file.blocks || flags & MSG.DONTWAIT) return false;
  const timeout: Nanos = event === IN ? file.readTimeout : file.writeTimeout;
  const wait: Wait = {
    until: () => (file.poll(thread) & (event | ERR | HUP)) !== 0,
    deadline: thread.kernel.now + timeout,
    interrupt: timeout === Infinity ? ERESTARTSYS : E.EINTR,
  };
  thread.hold(file);
  return yield wait;
}

/** Returns the length of what was read, which for a message may exceed `spans`. */
export function* receive(
  file: File,
  spans: readonly Span[],
  envelope: Envelope,
  flags: number,
): Blocking<number> {
  const { thread } = envelope;
  const most = lengthOf(spans);
  const wantsAll = flags & MSG.WAITALL && !file.keepsBoundaries && !envelope.peeks;
  let done = 0;
  try {
    for (;;) {
      // An error is left for the next call.
      if (done > 0 && !file.unread && file.poll(thread) & ERR) return done;
      const bytes = file.read(most - done, envelope);
      if (bytes === undefined) {
        if (yield* ready(thread, file, IN, flags)) continue;
        return done || -E.EAGAIN;
      }
      let at = 0;
      for (const span of slice(spans, done, bytes.length)) {
        thread.write(span[0], span[1] === bytes.length ? bytes : bytes.subarray(at, at + span[1]));
        at += span[1];
      }
      done += bytes.length;
      if (!wantsAll || bytes.length === 0 || done === most || envelope.passed) return done;
    }
  } catch (error) {
    if (done > 0 && error instanceof Failure) return done;
    throw error;
  }
}

export function* send(
  file: File,
  source: readonly Span[] | Buffer,
  envelope: Envelope,
  flags: number,
): Blocking<number> {
  const { thread } = envelope;
  const length = Buffer.isBuffer(source) ? source.length : lengthOf(source);
  let done = 0;
  try {
    for (;;) {
      const bytes = Buffer.isBuffer(source)
        ? source.subarray(done)
        : gather(thread, slice(source, done, PIECE));
      const taken = file.write(bytes, envelope);
      done += taken ?? 0;
      if (taken !== undefined && done >= length) return done;
      if (taken === undefined && !(yield* ready(thread, file, OUT, flags))) return done || -E.EAGAIN;
    }
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const isQuiet = flags & MSG.NOSIGNAL || file.keepsBoundaries || (done > 0 && file instanceof Socket);
    if (error.errno === E.EPIPE && !isQuiet) thread.process.signal(SIG.SIGPIPE, thread);
    return done || -error.errno;
  }
}

function* read(thread: Thread, file: File, spans: readonly Span[]): Blocking {
  if (file instanceof LinuxFile)
    return file.isReadable(thread) || (yield* ready(thread, file, IN)) ? PASS : -E.EAGAIN;
  const most = lengthOf(spans);
  if (most === 0 && file instanceof Socket) return 0;
  const envelope: Envelope = { thread };
  const length = yield* receive(file, spans, envelope, 0);
  if (envelope.passed) discard(envelope.passed);
  return Math.min(length, most);
}

export const io: Handlers = {
  read: onFile((thread, file, address, length) => {
    thread.process.likelyRead = thread.task.argument(0) | 0;
    return read(thread, file, [[address, length]]);
  }),
  readv: onFile((thread, file, address, count) => read(thread, file, spansAt(thread, address, count | 0))),
  write: onFile((thread, file, address, length) => {
    if (file instanceof TcpSocket && file.promiseRoom())
      thread.process.sure.kinds[thread.task.argument(0) | 0] = ROOMY_SOCKET;
    return send(file, [[address, length]], { thread }, 0);
  }),
  writev: onFile((thread, file, address, count) =>
    send(file, spansAt(thread, address, count | 0), { thread }, 0),
  ),
  *sendfile(thread, to, from, position, count) {
    const file = thread.file(to);
    // Programs then copy by themselves.
    if (file === undefined || thread.file(from)) return -E.EINVAL;
    const start = position ? longAt(thread.read(position, 8), 0) : thread.perform("lseek", from, 0, SEEK_CUR);
    let done = 0;
    while (done !== count) {
      const bytes = Buffer.alloc(count < 0 ? PIECE : Math.min(count - done, PIECE));
      const length = start < 0 ? start : thread.perform("pread64", from, bytes, bytes.length, start + done);
      const sent = length <= 0 ? length : yield* send(file, bytes.subarray(0, length), { thread }, 0);
      if (sent < 0 && done === 0) return sent;
      done += Math.max(0, sent);
      if (sent < bytes.length) break;
    }
    if (position) thread.write(position, longs(start + done));
    else thread.perform("lseek", from, done, SEEK_CUR);
    return done;
  },
};
