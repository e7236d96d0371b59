/** The part of a TLS socket's handle that moves bytes: records over a TCP socket. Node calls its public methods. */
import type { KeyObject } from "node:crypto";
import type { NetConnectOpts } from "node:net";
import { errno } from "../../files/constants.ts";
import type { Translator } from "../../network/stream.ts";
import type { EventLoop, Within } from "../event-loop.ts";
import { TcpHandle } from "../patches/tcp.ts";
import {
  type Carrier,
  divertReads,
  type Read,
  StreamHandle,
  type StreamRequest,
  UV_EOF,
} from "../stream-handle.ts";
import { MessageType } from "./bridge/encoding.ts";
import { ServerBridge } from "./bridge/server.ts";
import { RecordReader, RecordType, recordsOf } from "./records.ts";

export const TLS_ELSEWHERE = "use --place processes";
const CLOSE = "close notify";

interface ConnectRequest {
  oncomplete(status: number, handle: unknown, request: unknown, readable: boolean, writable: boolean): void;
}

type Message = { readonly alert?: string; readonly unsupported?: string };

export abstract class Channel extends StreamHandle {
  /** Node's own flag. */
  reading = false;
  /** Set by Node. */
  onerror: ((error: Error) => void) | undefined;
  readonly loop: EventLoop;
  readonly socket: Carrier;
  readonly #within: Within;
  readonly #reader = new RecordReader();
  #records: Buffer[] = [];
  /** Data that waits for the handshake, or for the socket. */
  #writes: { readonly request: StreamRequest; readonly bytes: Buffer }[] = [];
  #shutdown: StreamRequest | undefined;
  #local: { readonly localAddress?: string; readonly localPort?: number } = {};
  /** The status with which the socket has ended, until all records before it are handled. */
  #end: number | undefined;
  /** It goes to the peer's socket with the next records. */
  #offered: Translator | undefined;
  #established = false;
  #writing: boolean;
  #scheduled = false;
  /** Nothing more is read. */
  #over = false;
  #closed = false;

  /** `busy`: the socket's earlier owner has writes under way. */
  constructor(loop: EventLoop, socket: Carrier, busy: boolean) {
    super();
    this.loop = loop;
    this.socket = socket;
    this.#writing = busy;
    this.#within = loop.keepContext();
    divertReads(socket, (read) => this.receive(read));
  }

  /** Takes a message of the handshake. */
  protected abstract handshake(message: object): void;

  protected abstract privateKey(): KeyObject | undefined;

  /** Whether the peer is a Linux program. */
  protected get isTranslated(): boolean {
    return this.#tcp?.kernel.peer?.translates === true;
  }

  get #tcp(): TcpHandle | undefined {
    return this.socket._handle instanceof TcpHandle ? this.socket._handle : undefined;
  }

  get writeQueueSize(): number {
    return this.#writes.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Returns false if the socket should stop reading. */
  receive(read: Read): boolean {
    if (Buffer.isBuffer(read)) this.#reader.push(read);
    else this.#end = read === null ? UV_EOF : (read.errno ?? -errno.ECONNRESET);
    this.#wake();
    return this.reading || !this.#established;
  }

  writesIssuedByPrevListenerDone(): void {
    this.#writing = false;
    this.#wake();
  }

  readStart(): number {
    if (!this.socket.destroyed) this.socket._read(0);
    this.#wake();
    return 0;
  }

  readStop(): number {
    return 0;
  }

  shutdown(request: StreamRequest): number {
    this.#shutdown = request;
    this.#flush();
    return 0;
  }

  close(done?: () => void): void {
    this.#over = this.#closed = true;
    for (const { request } of this.#writes.splice(0))
      this.loop.after(0, () => request.oncomplete(-errno.ECANCELED));
    if (this.socket.destroyed) this.loop.soon("close", () => done?.());
    else this.socket.once("close", () => done?.()).destroy();
  }

  /** `address` is the path of a Unix socket unless `port` is a number. */
  connect(request: ConnectRequest, address: string, port: unknown): number {
    const { socket } = this;
    const complete = (error?: NodeJS.ErrnoException): void => {
      socket.off("error", complete);
      request.oncomplete(error?.errno ?? 0, this, request, true, true);
    };
    const where = typeof port === "number" ? { host: address, port, ...this.#local } : { path: address };
    socket.once("error", complete).connect(where as NetConnectOpts, complete);
    return 0;
  }

  connect6(request: ConnectRequest, address: string, port: number): number {
    return this.connect(request, address, port);
  }

  bind(localAddress: string, localPort = 0): number {
    this.#local = { localAddress, localPort };
    return 0;
  }

  bind6(localAddress: string, localPort = 0): number {
    return this.bind(localAddress, localPort);
  }

  getsockname(out: object): number {
    Object.assign(out, this.socket.address());
    return 0;
  }

  getpeername(out: object): number {
    const { remoteAddress: address, remoteFamily: family, remotePort: port } = this.socket;
    if (address !== undefined) Object.assign(out, { address, family, port });
    return 0;
  }

  setNoDelay(enable: boolean): number {
    this.socket.setNoDelay(enable);
    return 0;
  }

  setKeepAlive(enable: boolean, seconds: number): number {
    this.socket.setKeepAlive(enable, seconds * 1_000);
    return 0;
  }

  ref(): void {
    this.socket.ref();
  }

  unref(): void {
    this.socket.unref();
  }

  protected write(request: StreamRequest, bytes: Buffer): number {
    this.#writes.push({ request, bytes });
    this.#flush();
    return 0;
  }

  /** Sends a message after the current callback. */
  protected send(message: object, type: number = RecordType.handshake): void {
    this.#records.push(recordsOf(type, Buffer.from(JSON.stringify(message))));
    this.#wake();
  }

  /** If the peer is a Linux program, all that is sent from now on reaches it through `translator`. */
  protected offer(translator: Translator): void {
    this.#offered = translator;
  }

  protected establish(): void {
    this.#established = true;
    this.#wake();
  }

  /** Ends the connection with an error in OpenSSL's words, and sends the peer the words of its own. */
  protected fail(reason: string, alert?: string): void {
    this.#over = true;
    if (alert !== undefined) this.send({ alert }, RecordType.alert);
    this.#flush();
    const code = `ERR_SSL_${reason.toUpperCase().replaceAll(" ", "_")}`;
    const error = Object.assign(new Error(`SSL routines: ${reason}`), {
      library: "SSL routines",
      reason,
      code,
    });
    this.onerror?.(this.loop.adopt(error));
  }

  #wake(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.loop.after(0, () => {
      this.#scheduled = false;
      this.#flush();
      this.#within(() => this.#read());
    });
  }

  /** One record a callback. */
  #read(): void {
    if (this.#closed || (this.#established && !this.reading)) return;
    const record = this.#over ? undefined : this.#reader.next();
    const end = this.#end;
    if (record === undefined) {
      this.#end = undefined;
      if (end !== undefined) this.emitRead(end);
      return;
    }
    this.#wake();
    if (typeof record === "string")
      this.fail(/^(GET|POST|HEAD|PUT) /.test(record) ? "http request" : "wrong version number");
    else if (record.type === RecordType.data && this.#established) this.emitRead(record.payload);
    else this.#message(record.payload);
  }

  #message(payload: Buffer): void {
    if (payload.toString("latin1", 0, 1) !== "{") return void this.#realHello(payload);
    const message = JSON.parse(payload.toString()) as Message;
    if (message.unsupported !== undefined)
      this.loop.refuse(`${message.unsupported} in TLS with a Linux program`, TLS_ELSEWHERE);
    if (message.alert === undefined) this.handshake(message);
    else if (message.alert !== CLOSE) this.fail(message.alert);
    else {
      this.#over = true;
      this.#end ??= UV_EOF;
    }
  }

  /** The first record of a Linux client comes as it was written, since nobody knew yet that a guest would read it. */
  #realHello(payload: Buffer): void {
    if (!this.isTranslated || payload[0] !== MessageType.clientHello)
      this.loop.refuse(
        "TLS with a Linux program through a tunnel or a proxy in Node",
        `connect to it directly, or ${TLS_ELSEWHERE}`,
      );
    const bridge = new ServerBridge(() => this.privateKey());
    bridge.written(recordsOf(RecordType.handshake, payload));
    this.offer(bridge);
    this.#reader.push(bridge.takeOutput());
  }

  #flush(): void {
    const { socket } = this;
    if (this.#writing || this.#closed || socket.destroyed || socket.pending) return;
    const writes = this.#established ? this.#writes.splice(0) : [];
    const records = [...this.#records, ...writes.map(({ bytes }) => recordsOf(RecordType.data, bytes))];
    this.#records = [];
    if (records.length === 0) return void this.#finish();
    const tcp = this.#tcp;
    if (this.#offered && tcp?.kernel.end)
      tcp.kernel.end.other.translation = { by: this.#offered, from: tcp.bytesWritten };
    this.#offered = undefined;
    this.#writing = true;
    socket._writeGeneric(false, Buffer.concat(records), "buffer", (error?: NodeJS.ErrnoException | null) =>
      this.loop.soon("pending", () => {
        this.#writing = false;
        for (const { request } of writes) request.oncomplete(error?.errno ?? 0);
        this.#flush();
      }),
    );
  }

  /** Ends the sending half, if that was asked for. */
  #finish(): void {
    const request = this.#shutdown;
    if (request === undefined || this.#writes.length > 0) return;
    this.#shutdown = undefined;
    this.#writing = true;
    const notice = recordsOf(
      RecordType.alert,
      Buffer.from(this.#established ? JSON.stringify({ alert: CLOSE }) : ""),
    );
    this.socket._writeGeneric(false, notice, "buffer", () => this.socket.end(() => request.oncomplete(0)));
  }
}
