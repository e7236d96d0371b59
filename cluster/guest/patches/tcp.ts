/** What stands in for libuv's TCP handles under Node's own `net.Socket` and `net.Server`: the simulator's streams. */
import { isIP, Socket } from "node:net";
import { constants } from "node:os";
import type { Nanos } from "../../../core/history/op.ts";
import type { Connection, ConnectionHandlers, Protocol } from "../../../core/runtime/runtime.ts";
import { CLIENTS } from "../../simulated/network.ts";
import { End } from "../../simulated/stream.ts";
import { isLocal, LOOPBACK } from "../addresses.ts";
import { symbolOf } from "../current.ts";
import type { EventLoop, Handle } from "../event-loop.ts";

/** Bytes of a stream, or the end of one direction. */
export interface Segment {
  data: Buffer | "FIN" | "RST";
}

/** Nobody changes a segment after the instant it was sent, so it needs no wire format. */
export function byReference<Message>(name: string): Protocol<Message> {
  return { name, encode: (message) => message as Uint8Array, decode: (bytes) => bytes as Message };
}

const TCP: Protocol<Segment> = { ...byReference("tcp"), isSignal: ({ data }) => typeof data === "string" };
/** Bytes that the kernels of both ends hold together before a writer has to wait. */
const KERNEL_BUFFERS = 2 * 1024 * 1024;
/** Node reads at most so much at a time. */
const READ_SIZE = 64 * 1024;
const SEGMENT_SIZE = 1_460;
const { errno } = constants;

type Code = keyof typeof errno;

/** By the reason that the simulator gives for the end of a connection; any other is a reset. */
const CODES: { readonly [reason: string]: Code } = {
  refused: "ECONNREFUSED",
  "connect timeout": "ETIMEDOUT",
  timeout: "ETIMEDOUT",
};

export interface Name {
  readonly address: string;
  readonly port: number;
}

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

/** The handle that dialled each connection, by which the accepting side learns the peer's port. */
const diallers = new WeakMap<object, TcpHandle>();

let handlesMade = 0;

/** What all handles of the network have. */
export abstract class NetworkHandle implements Handle {
  readonly loop: EventLoop;
  protected local: Name | undefined;
  protected remote: Name | undefined;
  #held = true;

  constructor(loop: EventLoop) {
    this.loop = loop;
  }

  abstract release(): void;

  holds(): boolean {
    return this.#held;
  }

  hasRef(): boolean {
    return this.#held;
  }

  ref(): void {
    this.#held = true;
  }

  unref(): void {
    this.#held = false;
  }

  getAsyncId(): number {
    return 0;
  }

  getsockname(out: object): number {
    return describe(this.local, out);
  }

  getpeername(out: object): number {
    return describe(this.remote, out);
  }
}

function describe(name: Name | undefined, out: object): number {
  if (name !== undefined)
    Object.assign(out, { address: name.address, family: `IPv${isIP(name.address)}`, port: name.port });
  return 0;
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
  #connection: Connection<Segment> | undefined;
  #peer: TcpHandle | undefined;
  #connected: ((code?: Code) => void) | undefined;
  /** What has arrived and has not been read. */
  readonly #inbox: (Buffer | "FIN" | Code)[] = [];
  /** Runs a callback with the context that the socket was made in. */
  readonly #within: (body: () => void) => void;
  #last: { readonly segment: Segment; readonly at: Nanos } | undefined;
  /** The callback of a write that the kernel has no room for. */
  #blocked: ((error?: Error) => void) | undefined;
  #gotEnd = false;
  #closed = false;
  /** The peer has closed its socket: one more write seems to succeed, later ones fail. */
  #orphaned: "silently" | "reset" | undefined;

  constructor(loop: EventLoop) {
    super(loop);
    this.#within = loop.bound((body: () => void) => body());
    loop.handles.add(this);
  }

  get socket(): Socket | undefined {
    return Reflect.get(this, OWNER) as Socket | undefined;
  }

  override holds(): boolean {
    return (
      this.#connected !== undefined || this.#blocked !== undefined || (super.holds() && this.#awaitsData)
    );
  }

  get #awaitsData(): boolean {
    return this.reading && (!this.#gotEnd || this.#inbox.length > 0);
  }

  /** `address` is the path of a Unix socket unless `port` is a number. */
  connect(request: ConnectRequest, address: string, port: unknown): number {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    const isTcp = typeof port === "number";
    const name = isTcp ? `tcp/${port}` : `unix/${address}`;
    const host = isTcp ? addresses.route(runtime.node, address, name) : runtime.node;
    if (host === undefined || !this.loop.alive) return -errno.ENETUNREACH;
    if (isTcp) {
      const own = isLocal(address) ? LOOPBACK : addresses.of(runtime.node);
      this.local = { address: own, port: addresses.ephemeralPort(runtime.node) };
      this.remote = { address: isLocal(address) ? LOOPBACK : address, port };
    }
    this.#connected = (code) => {
      this.#connected = undefined;
      const status = code === undefined ? 0 : -errno[isTcp || code !== "ECONNREFUSED" ? code : "ENOENT"];
      request.oncomplete(status, this, request, true, true);
    };
    this.#connection = runtime.network.dial(`${host}:${name.replaceAll(":", "%3A")}`, TCP, this.#handlers());
    diallers.set(this.#connection, this);
    return 0;
  }

  connect6(request: ConnectRequest, address: string, port: number): number {
    return this.connect(request, address, port);
  }

  accept(connection: Connection<Segment>, dualStack: boolean): ConnectionHandlers<Segment> {
    const peer = connection instanceof End ? diallers.get(connection.dialler) : undefined;
    const mapped = (name: Name | undefined): Name | undefined =>
      name && dualStack ? { ...name, address: `::ffff:${name.address}` } : name;
    this.#connection = connection;
    this.#peer = peer;
    if (peer !== undefined) peer.#peer = this;
    this.local = mapped(peer?.remote);
    this.remote = mapped(peer?.local);
    return this.#handlers();
  }

  write(bytes: Buffer, done: (error?: Error) => void): void {
    if (this.#orphaned === "reset") return void done(this.loop.adopt(systemError("EPIPE", "write")));
    this.bytesWritten += bytes.length;
    this.unansweredSince = undefined;
    if (this.#orphaned === "silently") this.loop.immediate(() => this.#refuseWrites());
    else if (bytes.length > 0) this.#send(bytes);
    this.loop.called("send", this.#connection?.peer ?? "");
    if (this.#hasRoom) done();
    else this.#blocked = this.loop.bound(done);
  }

  /** 1 tells Node that it is done. */
  shutdown(): number {
    this.#signal("FIN");
    return 1;
  }

  readStart(): number {
    if (this.#inbox.length > 0) this.loop.immediate(() => this.#read());
    return 0;
  }

  readStop(): number {
    return 0;
  }

  /** It stays among the loop's handles until Node has heard of it, and has freed the socket's parser. */
  close(done?: () => void): void {
    this.#disconnect();
    this.loop.after(0, () => {
      this.loop.handles.delete(this);
      this.#unblock(this.#blocked && systemError("ECANCELED", "write"));
      done?.();
    });
  }

  reset(done: () => void): number {
    this.#signal("RST");
    this.close(done);
    return 0;
  }

  release(): void {
    this.#disconnect();
    this.loop.surroundings.scheduler.later(() => this.#freeParser());
  }

  abandon(): void {
    this.socket?.destroy();
  }

  bind(): number {
    return 0;
  }

  bind6(): number {
    return 0;
  }

  setNoDelay(): number {
    return 0;
  }

  setKeepAlive(): number {
    return 0;
  }

  get #hasRoom(): boolean {
    return this.#orphaned !== undefined || this.bytesWritten - (this.#peer?.bytesRead ?? 0) <= KERNEL_BUFFERS;
  }

  #disconnect(): void {
    this.#closed = true;
    this.#connection?.close();
  }

  #refuseWrites(): void {
    this.#orphaned = "reset";
  }

  #unblock(error?: Error): void {
    const done = this.#blocked;
    this.#blocked = undefined;
    done?.(error);
  }

  #signal(data: "FIN" | "RST"): void {
    this.#last = undefined;
    this.#connection?.send({ data });
  }

  /** TCP keeps no boundaries: writes are joined and split at random. The draws do not depend on the bytes. */
  #send(bytes: Buffer): void {
    const connection = this.#connection;
    if (connection === undefined || this.#closed) return;
    const { runtime, surroundings, tcpRandom } = this.loop;
    const at = runtime.clock.monotonic();
    const [joins, splits, where] = [tcpRandom.chance(0.5), tcpRandom.next(), tcpRandom.next()];
    surroundings.sent(runtime.node, connection.peer, bytes);
    // Clients are not under test: they get small messages whole, as they would from a real network.
    const isSplit = bytes.length > SEGMENT_SIZE || connection.peer !== CLIENTS;
    const cut = isSplit && splits < surroundings.split ? Math.floor(where * bytes.length) : 0;
    for (const data of cut > 0 ? [bytes.subarray(0, cut), bytes.subarray(cut)] : [bytes]) {
      const last = joins && cut === 0 && this.#last?.at === at ? this.#last.segment : undefined;
      if (last !== undefined && last.data.length < READ_SIZE) {
        last.data = Buffer.concat([last.data as Buffer, data]);
      } else {
        this.#last = { segment: { data }, at };
        connection.send(this.#last.segment);
      }
    }
  }

  #handlers(): ConnectionHandlers<Segment> {
    const run = (body: () => void): void => this.loop.run(() => this.#closed || this.#within(body));
    return {
      opened: () => run(() => this.#connected?.()),
      message: (segment) => {
        if (this.#peer !== undefined && this.#peer.#last?.segment === segment) this.#peer.#last = undefined;
        run(() => this.#arrive(segment.data === "RST" ? "ECONNRESET" : segment.data));
      },
      closed: (reason) => run(() => this.#lose(reason)),
    };
  }

  #lose(reason: string): void {
    const code = CODES[reason] ?? "ECONNRESET";
    if (this.#connected !== undefined) return void this.#connected(code);
    const isOrderly = reason === "closed by peer";
    this.#orphaned = isOrderly ? "silently" : "reset";
    this.#unblock(this.#blocked && systemError(isOrderly ? "EPIPE" : code, "write"));
    this.#arrive(isOrderly ? "FIN" : code);
  }

  #arrive(item: Buffer | "FIN" | Code): void {
    if (this.#gotEnd) return;
    if (typeof item === "string") {
      this.#gotEnd = true;
      this.#inbox.push(item);
    } else {
      this.unansweredSince ??= this.loop.runtime.clock.monotonic();
      for (let at = 0; at < item.length; at += READ_SIZE) this.#inbox.push(item.subarray(at, at + READ_SIZE));
    }
    this.#read();
  }

  /** One read a callback, as in Node. */
  #read(): void {
    const { socket } = this;
    const item = this.reading && !this.#closed ? this.#inbox.shift() : undefined;
    if (item === undefined || socket === undefined) return;
    (socket as Socket & { _unrefTimer(): void })._unrefTimer();
    if (item === "FIN") {
      socket.push(null);
      socket.read(0);
    } else if (typeof item === "string") {
      socket.destroy(this.loop.adopt(systemError(item, "read")));
    } else {
      this.bytesRead += item.length;
      const peer = this.#peer;
      if (peer !== undefined && peer.#blocked !== undefined && peer.#hasRoom)
        peer.loop.immediate(() => peer.#hasRoom && peer.#unblock());
      // A copy, since the report shows the segment later.
      if (!socket.push(Buffer.from(item))) this.reading = false;
    }
    if (this.reading) this.readStart();
  }

  /** An HTTP parser is never collected while it is in use, and would keep the whole realm of a dead guest. */
  #freeParser(): void {
    const { parser } = Object(this.socket) as {
      readonly parser?: { remove?(): void; close?(): void } | null;
    };
    parser?.remove?.();
    parser?.close?.();
  }
}

export class ServerHandle extends NetworkHandle {
  /** Set by Node. */
  onconnection: ((error: number, client: TcpHandle) => void) | undefined;
  #port: string | undefined;

  /** `port` is -1 for a Unix socket, whose path is `address`. */
  open(address: string | null, port: number): Code | undefined {
    const { runtime, surroundings } = this.loop;
    const { addresses } = surroundings;
    if (port !== -1) {
      this.local = { address: address ?? "::", port: port || addresses.ephemeralPort(runtime.node) };
      if (!addresses.canBind(runtime.node, this.local.address)) return "EADDRNOTAVAIL";
    }
    const name = this.local ? `tcp/${this.local.port}` : `unix/${address?.replaceAll(":", "%3A")}`;
    if (addresses.isOpen(runtime.node, name)) return "EADDRINUSE";
    if (!this.loop.alive) return undefined;
    this.#port = name;
    addresses.opened(runtime.node, name);
    this.loop.handles.add(this);
    runtime.network.listen(name, TCP, (connection) => {
      const client = new TcpHandle(this.loop);
      const handlers = client.accept(connection, this.local?.address === "::");
      this.loop.run(() => (this.#port === undefined ? client.close() : this.onconnection?.(0, client)));
      return handlers;
    });
    return undefined;
  }

  listen(): number {
    return 0;
  }

  fchmod(): number {
    return 0;
  }

  close(): void {
    this.release();
  }

  release(): void {
    if (this.#port !== undefined) this.loop.surroundings.addresses.close(this.loop.runtime.node, this.#port);
    this.#port = undefined;
    this.loop.handles.delete(this);
  }
}

export function systemError(code: Code, syscall: string, detail = ""): Error {
  return Object.assign(new Error(`${syscall} ${code}${detail}`), { errno: -errno[code], code, syscall });
}
