/** Linux's side of a TCP or Unix stream socket: its names, its buffers and its errors. No call blocks. */
import { isIP } from "node:net";
import type { constants } from "node:os";
import type { Nanos } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import type { Connection, ConnectionHandlers, NodeRuntime, Protocol } from "../../../core/runtime/runtime.ts";
import { SEGMENT_SIZE } from "../../retransmission.ts";
import { type Addresses, destinationOf, portsAt, type Route } from "./addresses.ts";
import { CLIENTS } from "./network.ts";
import { End, type Translator } from "./stream.ts";
import {
  type ByteProtocol,
  DEFAULT_KEEP_ALIVE,
  type KeepAlive,
  RECEIVE_BUFFER,
  type TcpOptions,
} from "./tcp.ts";

/** Bytes of a stream, or the end of one direction. */
export interface Segment {
  data: Buffer | "FIN" | "RST";
}

/** Nobody changes a segment after the instant it was sent, so it needs no wire format. */
export function byReference<Message>(name: string): Protocol<Message> {
  return { name, encode: (message) => message as Uint8Array, decode: (bytes) => bytes as Message };
}

export const TCP: ByteProtocol<Segment> = {
  ...byReference<Segment>("tcp"),
  size: ({ data }) => (typeof data === "string" ? 0 : data.length),
};
/** Bytes that the kernels of both ends hold together before a writer has to wait. */
const BUFFERS = { unix: 208 * 1024, loopback: 2 * 1024 * 1024, remote: 256 * 1024 };
/** Bytes are joined into pieces of about this size. */
const PIECE = 64 * 1024;

export type Code = keyof typeof constants.errno;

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

/** What the sockets of one run share. */
export interface Wire {
  readonly addresses: Addresses;
  /** Probability that a write to a socket arrives in two pieces. */
  readonly split: number;
  /** Only a replay that records call sites has one. It reads the stack of each writer. */
  readonly recorder?: object | undefined;
  /** Puts what was sent into the trace hash. */
  sent(from: string, to: string, bytes: Uint8Array): void;
  /** Names in the verdict an option or flag that a program of the node has set, and that has no effect. */
  ignored(node: string, setting: string): void;
}

interface Process {
  readonly runtime: Pick<NodeRuntime, "node" | "network" | "clock">;
  readonly surroundings: Wire;
  readonly tcpRandom: Random;
  timer(delay: Nanos, fire: () => void): unknown;
}

interface Events {
  connected(code?: Code): void;
  arrived(): void;
  /** The peer has taken bytes. Only this is called while the process is paused. */
  drained(): void;
}

/** The socket that dialled each connection, by which the accepting side learns the peer's port. */
const diallers = new WeakMap<object, StreamSocket>();

export class StreamSocket {
  local: Name | undefined;
  remote: Name | undefined;
  end: End | undefined;
  isUnix = false;
  isClosed = false;
  /** Whether it takes a translator from its peer: a Linux program does not speak the TLS of guests. */
  translates = false;
  /** Counted on the wire. */
  bytesSent = 0;
  #bytesReceived = 0;
  #translator: Translator | undefined;
  /** Whether its connection has ended in any other way than by the peer's orderly close. */
  wasReset = false;
  /** Both change when the socket is passed to another process. */
  process: Process;
  events: Events | undefined;
  #peer: StreamSocket | undefined;
  /** What has arrived and has not been read. */
  readonly #inbox: (Buffer | "FIN" | Code)[] = [];
  #buffers = BUFFERS.unix;
  #options: TcpOptions = {};
  #last: { readonly segment: Segment; readonly at: Nanos } | undefined;
  #isConnecting = false;
  #gotEnd = false;
  /** What the next write fails with. "silently": the peer has closed its socket, and only a reset will say so. */
  #refusal: Code | "silently" | undefined;

  constructor(process: Process) {
    this.process = process;
  }

  get peer(): StreamSocket | undefined {
    return this.#peer;
  }

  get inbox(): readonly (Buffer | "FIN" | Code)[] {
    return this.#inbox;
  }

  get isReadable(): boolean {
    return this.#inbox.length > 0 && !this.isClosed;
  }

  /** Linux wakes a writer when a third of the buffers is free. */
  get isWritable(): boolean {
    return !this.isClosed && (this.isBroken || this.#room() >= this.#buffers / 3);
  }

  /** Whether both ends are open, which a real socket cannot know. */
  get isIntact(): boolean {
    return !this.isClosed && !this.isBroken && !this.#gotEnd && this.#peer?.isClosed === false;
  }

  get isBroken(): boolean {
    return this.#refusal !== undefined;
  }

  /** Whether no byte is left to read, and none will come. */
  get isAtEnd(): boolean {
    return this.#gotEnd && this.#inbox.length <= 1;
  }

  /** Whether it stays writable after so many more bytes, and no fault can act on them as they are written. */
  takesQuietly(length: number): boolean {
    if (this.isClosed || this.isBroken || this.end?.network.traffic.isDecoding !== false) return false;
    return this.#room() - length >= this.#buffers / 3;
  }

  bind(address: string, port: number): Code | undefined {
    const { runtime, surroundings } = this.process;
    if (!surroundings.addresses.canBind(runtime.node, address)) return "EADDRNOTAVAIL";
    if (portsAt("tcp", port, address).some((name) => surroundings.addresses.isOpen(runtime.node, name)))
      return "EADDRINUSE";
    this.local = { address, port };
    return undefined;
  }

  connect(address: string, port: number): Code | undefined {
    const { node } = this.process.runtime;
    const { addresses } = this.process.surroundings;
    const route = addresses.route(node, "tcp", port, address);
    if (route === undefined) return "ENETUNREACH";
    const own = addresses.sourceOf(node, this.local?.address, address);
    if (own === undefined) return "EINVAL";
    this.local = { address: own, port: this.local?.port || addresses.ephemeralPort(node) };
    this.remote = { address: destinationOf(address), port };
    return void this.dial(route);
  }

  dial({ host, port }: Route): void {
    const connection = this.process.runtime.network.dial(`${host}:${port}`, TCP, this.#handlers());
    this.#isConnecting = true;
    this.isUnix = this.remote === undefined;
    diallers.set(connection, this);
    this.#attach(connection);
  }

  /** `server` is where the listening socket is bound; undefined for a Unix socket. */
  accept(connection: Connection<Segment>, server: Name | undefined): ConnectionHandlers<Segment> {
    const peer = connection instanceof End ? diallers.get(connection.dialler) : undefined;
    const mapped = (name: Name | undefined): Name | undefined =>
      name && server?.address === "::" && isIP(name.address) === 4
        ? { ...name, address: `::ffff:${name.address}` }
        : name;
    this.isUnix = server === undefined;
    this.#peer = peer;
    if (peer !== undefined) peer.#peer = this;
    this.local = mapped(peer?.remote);
    this.remote = mapped(
      server && peer?.local && this.process.surroundings.addresses.seenBy(server, peer.local),
    );
    this.#attach(connection);
    return this.#handlers();
  }

  read(size: number): Buffer | "FIN" | Code {
    const item = this.#inbox.shift() ?? (this.#gotEnd ? "FIN" : "EAGAIN");
    if (typeof item === "string") return item;
    if (size < item.length) this.#inbox.unshift(item.subarray(size));
    if (this.end?.tcp) this.end.tcp.unread -= Math.min(size, item.length);
    return size < item.length ? item.subarray(0, size) : item;
  }

  /** Returns how many bytes it had room for. */
  write(bytes: Buffer): number | Code {
    const refusal = this.#refusal;
    if (refusal !== undefined && refusal !== "silently") {
      this.#refusal = "EPIPE";
      return refusal;
    }
    if (refusal === "silently" && bytes.length > 0) {
      const fits = bytes.length <= this.#buffers;
      // The reset comes back at once from the same host, and before a write is done that has to wait.
      if (this.#buffers === BUFFERS.loopback || !fits) this.#refuseWrites();
      else this.process.timer(1, () => this.#refuseWrites());
      return fits ? bytes.length : this.write(bytes);
    }
    const taken = Math.max(0, Math.min(bytes.length, this.#room()));
    const part = taken === bytes.length ? bytes : bytes.subarray(0, taken);
    if (this.#translator === undefined) this.#send(part);
    else {
      // The translator keeps incomplete records, and the writer may use its buffer again.
      this.#translator.written(Buffer.from(part));
      this.#passOn(this.#translator);
    }
    return taken;
  }

  shutdown(): void {
    this.#last = undefined;
    this.end?.send({ data: "FIN" });
  }

  close(aborts: boolean): void {
    this.isClosed = true;
    this.end?.close(aborts);
    this.#forgetProcess();
  }

  setKeepAlive(isOn: boolean, own: KeepAlive | undefined): void {
    this.configure({ keepAlive: isOn ? (own ?? this.#options.keepAlive ?? DEFAULT_KEEP_ALIVE) : undefined });
  }

  configure(options: TcpOptions): void {
    this.#options = options;
    this.end?.tcp?.configure(options);
  }

  #attach(connection: Connection<Segment>): void {
    if (!(connection instanceof End) || connection.tcp === undefined) return;
    this.end = connection;
    if (!this.isUnix)
      this.#buffers = connection.peer === this.process.runtime.node ? BUFFERS.loopback : BUFFERS.remote;
    connection.tcp.configure(this.#options);
    connection.tcp.onDelivered = () => this.events?.drained();
    connection.onProcessEnd = () => this.#forgetProcess();
  }

  /** A peer that never closes its socket keeps this one, and would keep the dead process and all its peers with it. */
  #forgetProcess(): void {
    const { runtime, surroundings, tcpRandom } = this.process;
    const { node, network, clock } = runtime;
    this.process = { runtime: { node, network, clock }, surroundings, tcpRandom, timer() {} };
    this.events = undefined;
  }

  #room(): number {
    return this.#buffers - (this.end?.tcp?.undelivered ?? 0);
  }

  /** The closed peer resets. What its kernel had not sent yet is lost, and so is the FIN behind that. */
  #refuseWrites(): void {
    const unread = Buffer.concat(this.#inbox.filter((item) => typeof item !== "string"));
    const isCutShort = unread.length > RECEIVE_BUFFER;
    this.#refusal = isCutShort ? "ECONNRESET" : "EPIPE";
    if (isCutShort) this.#inbox.splice(0, Infinity, unread.subarray(0, RECEIVE_BUFFER), "ECONNRESET");
  }

  /** TCP keeps no boundaries: writes are joined and split at random. The draws do not depend on the bytes. */
  #send(written: Buffer): void {
    const end = this.end;
    end?.tcp?.wrote(written.length);
    this.bytesSent += written.length;
    if (end === undefined || this.isClosed || written.length === 0) return;
    const { traffic } = end.network;
    const bytes = traffic.written(end, written);
    if (bytes.length === 0) return;
    const { runtime, surroundings, tcpRandom } = this.process;
    const at = runtime.clock.monotonic();
    const [joins, splits, where] = [tcpRandom.chance(0.5), tcpRandom.next(), tcpRandom.next()];
    surroundings.sent(runtime.node, end.peer, bytes);
    // Clients are not under test: they get small messages whole, as they would from a real network.
    const isSplit = bytes.length > SEGMENT_SIZE || end.peer !== CLIENTS;
    const cut = isSplit && splits < surroundings.split ? Math.floor(where * bytes.length) : 0;
    for (const data of cut > 0 ? [bytes.subarray(0, cut), bytes.subarray(cut)] : [bytes]) {
      const last = joins && cut === 0 && this.#last?.at === at ? this.#last.segment : undefined;
      if (last !== undefined && last.data.length < PIECE) {
        last.data = Buffer.concat([last.data as Buffer, data]);
      } else {
        this.#last = { segment: { data }, at };
        end.send(this.#last.segment);
      }
    }
    traffic.sent(end);
  }

  #handlers(): ConnectionHandlers<Segment> {
    return {
      opened: () => {
        this.#isConnecting = false;
        this.events?.connected();
      },
      message: (segment) => {
        if (this.#peer !== undefined && this.#peer.#last?.segment === segment) this.#peer.#last = undefined;
        if (segment.data === "RST") this.#lose("reset");
        else if (this.translates && segment.data !== "FIN") this.#translate(segment.data);
        else this.#arrive(segment.data);
      },
      closed: (reason) => this.#lose(reason),
    };
  }

  #translate(bytes: Buffer): void {
    const translation = this.end?.translation;
    const before = Math.max(0, (translation?.from ?? Infinity) - this.#bytesReceived);
    this.#bytesReceived += bytes.length;
    if (translation === undefined || before >= bytes.length) return void this.#arrive(bytes);
    if (before > 0) this.#arrive(bytes.subarray(0, before));
    this.#translator = translation.by;
    this.#translator.arrived(bytes.subarray(before));
    this.#passOn(this.#translator);
  }

  #passOn(translator: Translator): void {
    const [output, input] = [translator.takeOutput(), translator.takeInput()];
    this.#send(output);
    if (input.length > 0) this.#arrive(input);
  }

  #lose(reason: string): void {
    const code = CODES[reason] ?? "ECONNRESET";
    if (this.#isConnecting) return void this.events?.connected(code);
    if (this.#refusal !== undefined) return;
    const isOrderly = reason === "closed by peer";
    this.wasReset = !isOrderly;
    // A reset after the peer's FIN is a broken pipe, and so is any write to a Unix socket whose peer is gone.
    const refusal = isOrderly || this.isUnix || (this.#gotEnd && code === "ECONNRESET") ? "EPIPE" : code;
    const isUnnoticed = isOrderly && !this.isUnix && this.#room() === this.#buffers;
    this.#refusal = isUnnoticed ? "silently" : refusal;
    this.#arrive(isOrderly ? "FIN" : code);
  }

  #arrive(item: Buffer | "FIN" | Code): void {
    if (this.#gotEnd) return void this.events?.arrived();
    if (typeof item === "string") this.#gotEnd = true;
    else if (this.end?.tcp) this.end.tcp.unread += item.length;
    // What waits in the kernel is read in one piece.
    const last = this.#inbox.at(-1);
    if (typeof item === "string" || typeof last !== "object" || last.length >= PIECE) this.#inbox.push(item);
    else this.#inbox[this.#inbox.length - 1] = Buffer.concat([last, item]);
    this.events?.arrived();
  }
}
