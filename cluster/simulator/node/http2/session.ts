/** The handle of an HTTP/2 session. Its public methods and fields are those that Node uses. */
import { ErrorCode, FrameType, PREFACE, words } from "../../../../protocols/http2/frames.ts";
import type { Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { tcpHandleOf } from "../patches/tcp.ts";
import { type Carrier, carrierOf, divertReads, endReads, type Read } from "../stream-handle.ts";
import { Connection } from "./connection.ts";
import { type Binding, CALLBACKS, fieldsOf, type HeaderList } from "./native.ts";
import { Receiver } from "./receiver.ts";
import { packSettings, readSettings, type SessionOptions, type Settings, writeSettings } from "./settings.ts";
import { DEFAULT_WEIGHT, type Stream } from "./stream.ts";

/** Node's default for pings, and for settings. */
const MAX_OUTSTANDING = 10;

type Acknowledged = (acknowledged: boolean, milliseconds?: number, payload?: Buffer) => void;

interface Outstanding {
  readonly sentMs: number;
  readonly callback: Acknowledged;
}

export class Session {
  /** Flags and counts that Node keeps here. */
  readonly fields: Uint8Array;
  ondone: (() => void) | null | undefined;
  ongracefulclosecomplete: (() => void) | undefined;
  chunksSentSinceLastWrite = 0;
  readonly #connection: Connection;
  readonly #receiver: Receiver;
  readonly #pings: Outstanding[] = [];
  readonly #settings: (Outstanding & { readonly settings: Settings })[] = [];
  /** How the socket has ended. This is reported after all earlier frames have been handled. */
  #end: Error | null | undefined;
  #closing = false;
  #destroyed = false;

  constructor(
    loop: EventLoop,
    isServer: boolean,
    options: SessionOptions,
    binding: Binding,
    callbacks: readonly Method[],
  ) {
    this.fields = new Uint8Array(binding.kSessionUint8FieldCount);
    const within = loop.keepContext();
    const connection = new Connection(loop, isServer, {
      binding,
      options,
      notify: (callback, stream, ...args) =>
        (stream?.within ?? within)(() => callbacks[CALLBACKS.indexOf(callback)]?.apply(stream ?? this, args)),
      receiveNext: () => this.#receiveNext(),
      settled: () => this.#settled(),
    });
    const acknowledge = (request: Outstanding | undefined, payload?: Buffer): void =>
      connection.callBack(() => request?.callback(true, loop.uptimeMs() - request.sentMs, payload));
    this.#connection = connection;
    this.#receiver = new Receiver(connection, {
      settings: () => {
        const request = this.#settings.shift();
        acknowledge(request);
        return request?.settings;
      },
      tooManyResets: () => this.goaway(ErrorCode.internal, 0),
      remoteSettings: () => {
        this.fields[binding.kBitfield] = this.#flags & ~(1 << binding.kSessionRemoteSettingsIsUpToDate);
        connection.callBack(() => connection.notify("settings", undefined));
      },
      ping: (payload, isReply) => {
        if (isReply) acknowledge(this.#pings.shift(), payload);
        else if (this.#flags & (1 << binding.kSessionHasPingListeners))
          connection.callBack(() => connection.notify("ping", undefined, payload));
      },
    });
    if (!isServer) connection.writer.bytes(PREFACE);
  }

  consume(handle: object): void {
    const socket = carrierOf(handle);
    this.#connection.socket = socket;
    divertReads(socket, (read) => {
      this.receive(read);
      return true;
    });
    this.#record(0);
    socket._read(0);
  }

  receive(read: Read): void {
    if (!Buffer.isBuffer(read)) this.#end = read;
    else if (!this.#destroyed) this.#receiver.push(read);
    this.#connection.wake();
  }

  request(
    headers: HeaderList,
    options: number,
    parent = 0,
    weight = DEFAULT_WEIGHT,
    exclusive = false,
  ): Stream | number {
    if (parent !== 0 || weight !== DEFAULT_WEIGHT || exclusive) this.#connection.ignorePriority();
    const stream = this.#connection.create();
    if (typeof stream === "number") return stream;
    stream.isHeadRequest = fieldsOf(headers).some(([name, value]) => name === ":method" && value === "HEAD");
    this.#record(stream.id());
    stream.respond(headers, options);
    return stream;
  }

  settings(callback: Acknowledged): boolean {
    const { binding, loop, options } = this.#connection;
    if (this.#settings.length >= (options.maxOutstandingSettings ?? MAX_OUTSTANDING)) {
      callback(false);
      return false;
    }
    const settings = readSettings(binding.settingsBuffer);
    this.#settings.push({ settings, sentMs: loop.uptimeMs(), callback: loop.bound(callback) });
    this.#receiver.allow(settings);
    this.#connection.send(FrameType.settings, 0, 0, packSettings(settings));
    return true;
  }

  localSettings(): void {
    const { binding, local } = this.#connection;
    writeSettings(binding.settingsBuffer, local, local.keys());
  }

  remoteSettings(): void {
    const { binding, remote, options } = this.#connection;
    writeSettings(binding.settingsBuffer, remote, options.remoteCustomSettings ?? []);
  }

  ping(payload: ArrayBufferView | undefined, callback: Acknowledged): boolean {
    const { loop, options } = this.#connection;
    if (this.#pings.length >= (options.maxOutstandingPings ?? MAX_OUTSTANDING)) {
      callback(false);
      return false;
    }
    const sentMs = loop.uptimeMs();
    this.#pings.push({ sentMs, callback: loop.bound(callback) });
    this.#connection.send(FrameType.ping, 0, 0, payload ? bytesOf(payload) : words(0, sentMs));
    return true;
  }

  goaway(code: number, lastStream: number, data?: ArrayBufferView): void {
    const connection = this.#connection;
    const last = lastStream > 0 ? lastStream : connection.lastAccepted;
    // Requests that were made before must not follow it.
    connection.frameStreams();
    connection.send(
      FrameType.goAway,
      0,
      0,
      Buffer.concat([words(last, code), ...(data ? [bytesOf(data)] : [])]),
    );
    connection.goAwaySent = true;
    connection.refuseAbove(last, false);
  }

  altsvc(stream: number, origin: string, value: string): void {
    this.#connection.send(
      FrameType.altSvc,
      0,
      stream,
      Buffer.concat([withLength(origin), Buffer.from(value, "latin1")]),
    );
  }

  /** Each origin ends with a zero. */
  origin(origins: string): void {
    this.#connection.send(
      FrameType.origin,
      0,
      0,
      Buffer.concat(origins.split("\0").slice(0, -1).map(withLength)),
    );
  }

  setNextStreamID(id: number): boolean {
    const connection = this.#connection;
    const isValid = connection.isOwn(id) && id >= connection.nextStream;
    if (isValid) connection.nextStream = id;
    return isValid;
  }

  setLocalWindowSize(size: number): number {
    const connection = this.#connection;
    if (size > connection.window) connection.widen(0, size - connection.window);
    else connection.unacknowledged -= connection.window - size;
    connection.window = size;
    return 0;
  }

  refreshState(): void {
    const { binding, window, unacknowledged, nextStream, lastAccepted, sendWindow } = this.#connection;
    const used = Math.max(0, unacknowledged);
    binding.sessionState.set([
      window,
      used,
      nextStream,
      window - unacknowledged,
      lastAccepted,
      sendWindow,
      0,
      0,
      0,
    ]);
  }

  updateChunksSent(): number {
    this.chunksSentSinceLastWrite = this.#connection.framesSent;
    this.#connection.framesSent = 0;
    return this.chunksSentSinceLastWrite;
  }

  setGracefulClose(): void {
    this.#closing = true;
  }

  hasPendingData(): boolean {
    const { streams, hasOutput, goAwaySent, goAwayReceived } = this.#connection;
    return streams.size > 0 || hasOutput || !(goAwaySent || goAwayReceived);
  }

  destroy(code: number | undefined, socketClosed: boolean): void {
    if (this.#destroyed) return;
    const connection = this.#connection;
    this.#destroyed = true;
    connection.abandon();
    if (!socketClosed) this.goaway(code ?? 0, 0);
    connection.flush();
    for (const { callback } of this.#pings.splice(0)) connection.callBack(() => callback(false));
    if (socketClosed || !connection.hasOutput) this.#settled();
  }

  get #flags(): number {
    return this.fields[this.#connection.binding.kBitfield] as number;
  }

  /** Stream 0 is the connection. */
  #record(stream: number): void {
    const { loop, socket } = this.#connection;
    const end = tcpHandleOf(socket)?.kernel.end;
    if (end !== undefined) loop.surroundings.recorder?.openedStream(end, stream);
  }

  #receiveNext(): boolean {
    if (!this.#destroyed && this.#receiver.next()) return true;
    const end = this.#end;
    if (end === undefined) return false;
    this.#end = undefined;
    this.#connection.callBack(() => endReads(this.#connection.socket as Carrier, end));
    return true;
  }

  #settled(): void {
    if (this.#destroyed) this.ondone?.();
    else if (this.#closing && !this.hasPendingData()) this.ongracefulclosecomplete?.();
  }
}

function bytesOf(view: ArrayBufferView): Buffer {
  return Buffer.from(view.buffer, view.byteOffset, view.byteLength);
}

function withLength(text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length >> 8, text.length), Buffer.from(text, "latin1")]);
}
