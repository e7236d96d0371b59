/** What stands in for libuv's TCP handles under Node's own `net.Socket`: the simulator's sockets. */
import { isIP, Socket } from "node:net";
import type { Nanos } from "../../../../core/history/op.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { errno } from "../../files/constants.ts";
import { type Code, type Name, StreamSocket } from "../../network/socket.ts";
import { symbolOf } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { HeldHandle } from "../held-handle.ts";
import type { Asker } from "../stalls/askers.ts";
import { ConnectionPoints } from "../stalls/connection.ts";
import { deliver, readSizeOf } from "./reads.ts";
import { unixPort } from "./unix.ts";

interface ConnectRequest {
  oncomplete(status: number, handle: unknown, request: unknown, readable: boolean, writable: boolean): void;
}

/** Under which Node keeps the socket of a handle. */
export const OWNER = ownerSymbol();

function ownerSymbol(): symbol {
  const handle = {};
  new Socket({ handle, manualStart: true } as object);
  return symbolOf(handle, "owner_symbol");
}

let handlesMade = 0;

/** What all handles of the network have. */
export abstract class NetworkHandle extends HeldHandle {
  readonly loop: EventLoop;
  local: Name | undefined;
  remote: Name | undefined;
  protected names: Pick<StreamSocket, "local" | "remote"> = this;

  constructor(loop: EventLoop) {
    super();
    this.loop = loop;
  }

  getAsyncId(): number {
    return 0;
  }

  getsockname(out: object): number {
    return describe(this.names.local, out);
  }

  getpeername(out: object): number {
    return describe(this.names.remote, out);
  }
}

function describe(name: Name | undefined, out: object): number {
  if (name !== undefined)
    Object.assign(out, { address: name.address, family: `IPv${isIP(name.address)}`, port: name.port });
  return 0;
}

/** What the process has written and the kernel has not taken yet. */
interface Write {
  rest: Buffer | "FIN";
  readonly done: (error?: Error) => void;
}

export class TcpHandle extends NetworkHandle {
  /** Grows with each handle. */
  readonly serial = handlesMade++;
  /** Node's own flag. */
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  readonly writeQueueSize = 0;
  /** When the first bytes came that have not been answered. */
  unansweredSince: Nanos | undefined;
  readonly kernel: StreamSocket;
  /** Only in a run with stalls. */
  points: ConnectionPoints | undefined;
  #connecting: ConnectRequest | undefined;
  readonly #writes: Write[] = [];
  readonly #onReady = this.loop.bound(() => this.#serve());
  #isWaking = false;
  #sawHangUp = false;

  constructor(loop: EventLoop, kernel = new StreamSocket(loop)) {
    super(loop);
    const connected = loop.bound((code?: Code) => {
      if (code !== undefined || !this.points?.holdsConnect(() => this.#connected(code)))
        this.#connected(code);
    });
    this.names = this.kernel = kernel;
    kernel.process = loop;
    kernel.events = {
      connected: (code) => loop.run(() => connected(code)),
      arrived: () => (this.#canRead || this.#canWrite) && this.#wake(),
      drained: () => this.#canWrite && this.#wake("poll"),
    };
    loop.handles.add(this);
  }

  openedBy(asker: Asker | undefined): this {
    const { stalls } = this.loop;
    this.points = asker && stalls && new ConnectionPoints(stalls, this.kernel, asker);
    return this;
  }

  get socket(): Socket | undefined {
    return Reflect.get(this, OWNER) as Socket | undefined;
  }

  override holds(): boolean {
    const awaitsData = this.reading && (this.kernel.isReadable || !this.kernel.isAtEnd);
    return this.#connecting !== undefined || this.#writes.length > 0 || (super.holds() && awaitsData);
  }

  /** `address` is the path of a Unix socket unless `port` is a number. */
  connect(request: ConnectRequest, address: string, port: unknown): number {
    if (!this.loop.alive) return -errno.ENETUNREACH;
    if (typeof port === "number") {
      const code = this.kernel.connect(address, port);
      if (code !== undefined) return -errno[code];
    } else {
      const file = unixPort(this.loop, address, "find");
      if ("code" in file) this.loop.soon("pending", () => this.#connected(file.code));
      else this.kernel.dial({ host: this.loop.runtime.node, ...file });
    }
    this.#connecting = request;
    return 0;
  }

  connect6(request: ConnectRequest, address: string, port: number): number {
    return this.connect(request, address, port);
  }

  write(bytes: Buffer, done: (error?: Error) => void): void {
    const end = this.kernel.isBroken ? undefined : this.kernel.end;
    if (end !== undefined) this.loop.surroundings.recorder?.wrote(end, bytes.length);
    const taken = this.#writes.length > 0 ? undefined : this.kernel.write(bytes);
    if (typeof taken === "string") return void done(this.loop.adopt(systemError(taken, "write")));
    this.bytesWritten += bytes.length;
    this.unansweredSince = undefined;
    this.points?.wrote();
    if (end !== undefined) this.loop.called("send", end.peer);
    if (taken === bytes.length) done();
    else this.#writes.push({ rest: bytes.subarray(taken), done: this.loop.bound(done) });
  }

  /** libuv shuts down in a later phase, after all writes, and not if the socket is closed by then. */
  shutdown(request: { oncomplete(status: number): void }): number {
    this.loop.soon("pending", () => {
      if (this.kernel.isClosed) return request.oncomplete(-errno.ECANCELED);
      this.#writes.push({ rest: "FIN", done: () => request.oncomplete(0) });
      if (this.#writes.length === 1) this.#flush();
    });
    return 0;
  }

  readStart(): number {
    if (this.kernel.isReadable) this.#wake("poll");
    return 0;
  }

  readStop(): number {
    return 0;
  }

  /** It stays among the loop's handles until Node has heard of it, and has freed the socket's parser. */
  close(done?: () => void): void {
    this.loop.stalls?.acted();
    this.kernel.close(false);
    this.loop.soon("close", () => {
      this.loop.handles.delete(this);
      this.#failWrites("ECANCELED");
      done?.();
    });
  }

  reset(done: () => void): number {
    this.kernel.close(true);
    this.close(done);
    return 0;
  }

  release(): void {
    this.kernel.close(false);
    this.loop.surroundings.scheduler.later(() => this.#freeParser());
  }

  abandon(): void {
    this.socket?.destroy();
  }

  bind(address: string, port = 0): number {
    const code = this.kernel.bind(address, port);
    return code === undefined ? 0 : -errno[code];
  }

  bind6(address: string, port: number | undefined): number {
    return this.bind(address, port);
  }

  setNoDelay(): number {
    return 0;
  }

  /** With less than a second libuv sets nothing, which leaves Linux's defaults. */
  setKeepAlive(isOn: boolean, seconds: number, interval = 1, count = 10): number {
    const own =
      Math.min(seconds, interval, count) >= 1
        ? { idle: seconds * SECOND, interval: interval * SECOND, count }
        : undefined;
    this.kernel.setKeepAlive(isOn, own);
    return 0;
  }

  #connected(code: Code | undefined): void {
    const request = this.kernel.isClosed ? undefined : this.#connecting;
    this.#connecting = undefined;
    request?.oncomplete(code === undefined ? 0 : -errno[code], this, request, true, true);
  }

  get #canRead(): boolean {
    return this.reading && this.kernel.isReadable;
  }

  get #canWrite(): boolean {
    return this.#writes.length > 0 && this.kernel.isWritable;
  }

  /** The loop serves a socket once in a turn, however much has happened to it. Without a phase, that may be at once. */
  #wake(phase?: "poll" | "present"): void {
    if (this.#isWaking) return;
    this.#isWaking = true;
    if (phase === undefined) this.loop.run(this.#onReady);
    else this.loop.queue(phase, this.#onReady);
  }

  /** One read a callback, as in Node. libuv reads on in the same turn only if it has filled its buffer. */
  #serve(): void {
    // A stall leaves `#isWaking` set, so nothing else serves the socket until the stall ends.
    if (this.#canRead && this.points?.holdsRead(this.#onReady)) return;
    if (this.#canWrite && this.points?.holdsWrite(this.#onReady)) return;
    let isFull = false;
    try {
      isFull = this.#canRead && this.#read();
      if (this.#canWrite) this.#flush();
    } finally {
      this.#isWaking = false;
      if (this.#canRead || this.#canWrite) this.#wake(isFull ? "present" : "poll");
    }
  }

  #flush(): void {
    for (let write = this.#writes[0]; write !== undefined && !this.kernel.isClosed; write = this.#writes[0]) {
      if (write.rest === "FIN") this.kernel.shutdown();
      else {
        const taken = this.kernel.write(write.rest);
        if (typeof taken === "string") return void this.#failWrites(taken);
        write.rest = write.rest.subarray(taken);
        if (write.rest.length > 0) return;
      }
      this.#writes.shift()?.done();
    }
  }

  #failWrites(code: Code): void {
    for (const { done } of this.#writes.splice(0)) done(this.loop.adopt(systemError(code, "write")));
  }

  /** Returns whether it has filled the buffer. */
  #read(): boolean {
    const { socket } = this;
    if (socket === undefined) return false;
    const size = readSizeOf(socket);
    const item = this.kernel.read(size);
    this.loop.surroundings.recorder?.reads(this.kernel.end);
    (socket as Socket & { _unrefTimer(): void })._unrefTimer();
    if (item === "FIN" || this.#sawHangUp) {
      socket.push(null);
      socket.read(0);
    } else if (typeof item === "string") {
      socket.destroy(this.loop.adopt(systemError(item, "read")));
    } else {
      this.unansweredSince ??= this.loop.runtime.clock.monotonic();
      this.bytesRead += item.length;
      if (!deliver(socket, item)) this.reading = false;
      // After a short read from a socket that has hung up, libuv reports the end without asking for the error.
      this.#sawHangUp = this.reading && item.length < size && this.kernel.isAtEnd;
      return item.length === size;
    }
    return false;
  }

  /** An HTTP parser is never collected while it is in use, and would keep the whole realm of a dead guest. */
  #freeParser(): void {
    const { parser } = Object(this.socket) as {
      readonly parser?: { remove?(): void; close?(): void } | null;
    };
    parser?.remove?.();
    parser?.close?.();
    // Parsers are pooled, so a socket of an earlier run may still refer to this one.
    if (parser?.close) for (const field of Object.keys(parser)) Reflect.set(parser, field, null);
  }
}

/** Under TLS, the connection is the parent of the socket's handle. */
export function tcpHandleOf(socket: { readonly _handle: unknown } | null | undefined): TcpHandle | undefined {
  const handle: unknown = Object(socket?._handle)._parent ?? socket?._handle;
  return handle instanceof TcpHandle ? handle : undefined;
}

export function systemError(code: Code, syscall: string, detail = ""): Error {
  return Object.assign(new Error(`${syscall} ${code}${detail}`), { errno: -errno[code], code, syscall });
}
