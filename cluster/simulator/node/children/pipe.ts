/** The pipes between a process and its children. As in libuv, each is a pair of Unix sockets. */
import { Socket } from "node:net";
import type { Nanos } from "../../../../core/history/op.ts";
import { MICROSECOND } from "../../../../core/runtime/runtime.ts";
import { errno } from "../../files/constants.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import { READ_SIZE } from "../patches/reads.ts";
import { StreamHandle, type StreamRequest, UV_EOF, type Written } from "../stream-handle.ts";
import { Handoff } from "./handoff.ts";

/** Bytes that the kernel holds for one direction. */
const CAPACITY = 208 * 1024;
/** A reader wakes after up to twice this. */
const LATENCY: Nanos = 40 * MICROSECOND;

interface Packet {
  readonly bytes: Buffer;
  readonly handoff: Handoff | undefined;
}

/** One end of a pipe. It is open until the last process that holds it lets go. */
export class PipeEnd {
  readonly peer: PipeEnd;
  readonly holders = new Set<PipeHandle>();
  readonly inbox: Packet[] = [];
  unread = 0;
  /** Whether the peer may still write. */
  expectsMore = true;

  constructor(peer?: PipeEnd) {
    this.peer = peer ?? new PipeEnd(this);
  }

  send(bytes: Buffer, handoff?: Handoff): void {
    const { peer } = this;
    if (bytes.length === 0 || peer.holders.size === 0) return;
    peer.inbox.push({ bytes: Buffer.from(bytes), handoff });
    peer.unread += bytes.length;
    peer.wake();
  }

  shutDown(): void {
    this.peer.expectsMore = false;
    this.peer.wake();
  }

  /** As one read. It ends with the bytes that a descriptor was sent with. */
  receive(): Packet {
    const parts: Buffer[] = [];
    let [size, handoff] = [0, undefined as Handoff | undefined];
    while (this.inbox.length > 0 && size < READ_SIZE && handoff === undefined) {
      const packet = this.inbox.shift() as Packet;
      const part = packet.bytes.subarray(0, READ_SIZE - size);
      if (part.length < packet.bytes.length)
        this.inbox.unshift({ bytes: packet.bytes.subarray(part.length), handoff: undefined });
      parts.push(part);
      size += part.length;
      handoff = packet.handoff;
    }
    this.unread -= size;
    this.peer.wake();
    return { bytes: Buffer.concat(parts), handoff };
  }

  wake(): void {
    for (const holder of this.holders) holder.wake();
  }
}

/** What the process has written and the kernel has not taken yet. Without bytes, it is a shutdown. */
interface Write {
  rest: Buffer | undefined;
  handoff: Handoff | undefined;
  readonly request: StreamRequest;
}

/** What stands in for libuv's handle of a pipe. */
export class PipeHandle extends StreamHandle implements Handle {
  /** Node takes it along with the bytes of a read. */
  pendingHandle: Handoff | null = null;
  end: PipeEnd | undefined;
  readonly #loop: EventLoop;
  readonly #within: (body: () => void) => void;
  readonly #writes: Write[] = [];
  #held = true;
  #isReading = false;
  #isWaking = false;

  constructor(loop: EventLoop) {
    super();
    this.#loop = loop;
    this.#within = loop.bound((body: () => void) => body());
  }

  attach(end: PipeEnd): this {
    this.end = end;
    end.holders.add(this);
    this.#loop.handles.add(this);
    this.wake();
    return this;
  }

  get writeQueueSize(): number {
    return this.#writes.reduce((sum, { rest }) => sum + (rest?.length ?? 0), 0);
  }

  holds(): boolean {
    return this.#writes.length > 0 || (this.#held && this.#isReading);
  }

  ref(): void {
    this.#held = true;
  }

  unref(): void {
    this.#held = false;
  }

  readStart(): number {
    this.#isReading = true;
    this.wake();
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    return 0;
  }

  override writeUtf8String(request: StreamRequest | null, text: string, handle?: unknown): Written {
    return this.writeBuffer(request, Buffer.from(text), handle);
  }

  override writeBuffer(request: StreamRequest | null, bytes: Uint8Array, handle?: unknown): Written {
    if (handle && !(handle instanceof Handoff))
      this.#loop.refuse("sending a socket or a server to a process", "let workers of cluster share the port");
    this.#attached = handle instanceof Handoff ? handle : undefined;
    return super.writeBuffer(request, bytes);
  }

  /** What goes with the present write. */
  #attached: Handoff | undefined;

  protected override get isWriting(): boolean {
    return this.#writes.length > 0;
  }

  protected write(request: StreamRequest, bytes: Buffer): number {
    if (this.end === undefined) return -errno.EBADF;
    if (this.#isBroken) return -errno.EPIPE;
    const write = { rest: bytes, handoff: this.#attached, request };
    if (this.#writes.length > 0 || !this.#offer(write)) this.#writes.push(write);
    this.#loop.called("write", "pipe");
    return 0;
  }

  shutdown(request: StreamRequest): number {
    if (this.end === undefined) return -errno.ENOTCONN;
    this.#writes.push({ rest: undefined, handoff: undefined, request });
    this.wake();
    return 0;
  }

  close(done?: () => void): void {
    this.release();
    this.#loop.soon("close", () => {
      for (const { request } of this.#writes.splice(0)) request.oncomplete(-errno.ECANCELED);
      done?.();
    });
  }

  release(): void {
    const { end } = this;
    this.end = undefined;
    this.#loop.handles.delete(this);
    if (!end?.holders.delete(this) || end.holders.size > 0) return;
    for (const { handoff } of end.inbox.splice(0)) handoff?.close();
    end.shutDown();
  }

  /** The state of the pipe has changed. */
  wake(): void {
    if (this.#isWaking || !(this.#canRead || this.#canWrite)) return;
    const loop = this.#loop;
    this.#isWaking = true;
    loop.timer(LATENCY + loop.tcpRandom.below(LATENCY), () => loop.run(this.#poll));
  }

  /** One read or one completed write a callback, as in Node. */
  readonly #poll = (): void => {
    try {
      this.#within(() => (this.#canRead ? this.#read() : this.#canWrite && this.#flush()));
    } finally {
      this.#isWaking = this.#canRead || this.#canWrite;
      if (this.#isWaking) this.#loop.queue("present", this.#poll);
    }
  };

  get #canRead(): boolean {
    const { end } = this;
    return this.#isReading && end !== undefined && (end.unread > 0 || !end.expectsMore);
  }

  get #canWrite(): boolean {
    const { end } = this;
    return this.#writes.length > 0 && end !== undefined && (this.#isBroken || end.peer.unread < CAPACITY);
  }

  get #isBroken(): boolean {
    const { peer } = this.end as PipeEnd;
    return peer.holders.size === 0 || !peer.expectsMore;
  }

  #read(): void {
    const { bytes, handoff } = (this.end as PipeEnd).receive();
    this.#isReading = bytes.length > 0;
    this.pendingHandle = handoff?.receivedBy(this.#loop) ?? null;
    this.emitRead(bytes.length > 0 ? bytes : UV_EOF);
  }

  #flush(): void {
    const write = this.#writes[0] as Write;
    const fails = write.rest !== undefined && this.#isBroken;
    if (!fails && !this.#offer(write)) return;
    this.#writes.shift();
    write.request.oncomplete(fails ? -errno.EPIPE : 0);
  }

  /** Gives the kernel as much as it has room for. Returns whether that was all. */
  #offer(write: Write): boolean {
    const end = this.end as PipeEnd;
    if (write.rest === undefined) {
      end.shutDown();
      return true;
    }
    const taken = write.rest.subarray(0, Math.max(0, CAPACITY - end.peer.unread));
    if (taken.length > 0) {
      end.send(taken, write.handoff?.duplicate());
      write.handoff = undefined;
    }
    write.rest = write.rest.subarray(taken.length);
    return write.rest.length === 0;
  }
}

/** `process.stdin`, `process.stdout` or `process.stderr` on a pipe. */
export function standardStream(handle: PipeHandle, fd: number): Socket {
  const options = { handle, readable: fd === 0, writable: fd !== 0, manualStart: true };
  const socket = Object.assign(new Socket(options as never), { fd }) as unknown as Socket & {
    _undestroy(): void;
  };
  if (fd !== 0)
    return Object.assign(socket, {
      _isStdio: true,
      _destroy(error: Error | null, done: (error: Error | null) => void) {
        done(error);
        socket._undestroy();
      },
    });
  // Paused input does not keep the process alive.
  const stop = (): void => {
    if (socket.readableFlowing) return;
    Object.assign(handle, { reading: false }).readStop();
    Reflect.get(socket, "_readableState").reading = false;
  };
  return socket.on("pause", () => process.nextTick(stop));
}
