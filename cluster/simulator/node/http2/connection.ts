/**
 * The state of an HTTP/2 connection, and its sending half. As in Node, frames are made after the callback that asked
 * for them, and each call into Node's `http2` is a callback of its own, followed by its ticks and promises.
 */
import { constants } from "node:http2";
import {
  ErrorCode,
  Flag,
  FRAME_HEADER,
  FrameType,
  FrameWriter,
  INITIAL_WINDOW,
  MAX_FRAME,
  MAX_WINDOW,
  Setting,
  words,
} from "../../../../protocols/http2/frames.ts";
import { encodeFields, type Field, TABLE_BYTES } from "../../../../protocols/http2/hpack.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Carrier, StreamRequest } from "../stream-handle.ts";
import { type Binding, type Callback, Failure } from "./native.ts";
import { initialSettings, type SessionOptions } from "./settings.ts";
import { Stream } from "./stream.ts";

/** Defaults of nghttp2. */
const PEER_STREAMS = 100;
const MAX_BLOCK = 64 * 1024;
const MAX_PADDING = 256;
/** In a header block: the table has no room from now on. */
const EMPTY_TABLE = Buffer.of(0x20);

export interface ConnectionOwner {
  readonly binding: Binding;
  readonly options: SessionOptions;
  /** Calls Node back at once. `stream` is undefined for the session. */
  notify(callback: Callback, stream: Stream | undefined, ...args: unknown[]): void;
  /** Handles the next frame that has arrived. Returns false if there is none. */
  receiveNext(): boolean;
  /** Everything has been handled and written. */
  settled(): void;
}

export class Connection {
  readonly loop: EventLoop;
  readonly isServer: boolean;
  readonly binding: Binding;
  readonly options: SessionOptions;
  readonly notify: ConnectionOwner["notify"];
  readonly writer = new FrameWriter();
  /** The streams that are not closed. */
  readonly streams = new Map<number, Stream>();
  /** Ours count once the peer has acknowledged them. */
  readonly local = initialSettings();
  readonly remote = initialSettings();
  socket: Carrier | undefined;
  nextStream: number;
  /** The peer's newest stream that was accepted. */
  lastAccepted = 0;
  sendWindow = INITIAL_WINDOW;
  /** The size of our window for the whole connection, and how much of it is used up. */
  window = INITIAL_WINDOW;
  unacknowledged = 0;
  goAwaySent = false;
  goAwayReceived = false;
  framesSent = 0;
  readonly #owner: ConnectionOwner;
  /** Streams that have something to send. */
  readonly #waiting = new Set<Stream>();
  readonly #callbacks: (() => void)[] = [];
  /** Writes whose last bytes are in `writer`. */
  #framed: StreamRequest[] = [];
  /** Our own streams that are open. */
  #open = 0;
  #scheduled = false;
  #writing = false;

  constructor(loop: EventLoop, isServer: boolean, owner: ConnectionOwner) {
    this.loop = loop;
    this.isServer = isServer;
    this.#owner = owner;
    this.binding = owner.binding;
    this.options = owner.options;
    this.notify = owner.notify;
    this.nextStream = isServer ? 2 : 1;
    this.remote.set(Setting.maxConcurrentStreams, owner.options.peerMaxConcurrentStreams ?? PEER_STREAMS);
  }

  /** The window of each stream for what we receive. */
  get receiveWindow(): number {
    return this.local.get(Setting.initialWindowSize) as number;
  }

  get hasOutput(): boolean {
    return this.#writing || this.writer.length > 0;
  }

  isOwn(stream: number): boolean {
    return stream % 2 === (this.isServer ? 0 : 1);
  }

  /** A new stream of ours. */
  create(): Stream | number {
    if (this.nextStream > MAX_WINDOW) return Failure.noStreamId;
    const stream = new Stream(this, this.nextStream);
    this.nextStream += 2;
    this.streams.set(stream.number, stream);
    return stream;
  }

  /** Returns false if the peer allows no more streams for now. */
  open(stream: Stream): boolean {
    if (this.#open >= (this.remote.get(Setting.maxConcurrentStreams) as number)) return false;
    this.#open++;
    stream.opened = true;
    return true;
  }

  promise(parent: Stream, fields: readonly Field[]): Stream | number {
    const stream = this.create();
    if (typeof stream === "number") return stream;
    stream.remoteEnded = true;
    this.sendBlock(FrameType.pushPromise, 0, parent.number, encodeFields(fields), words(stream.number));
    return stream;
  }

  close(stream: Stream, code: number): void {
    if (stream.closed) return;
    stream.closed = true;
    if (stream.opened && this.isOwn(stream.number)) this.#open--;
    this.streams.delete(stream.number);
    this.#waiting.delete(stream);
    stream.reportClosed(code);
  }

  reset(stream: Stream, code: number): void {
    if (!stream.closed && (stream.opened || this.isServer))
      this.send(FrameType.resetStream, 0, stream.number, words(code));
    this.close(stream, code);
  }

  /** Closes the streams above `last`, either ours or the peer's. */
  refuseAbove(last: number, own: boolean): void {
    for (const stream of [...this.streams.values()])
      if (this.isOwn(stream.number) === own && (stream.number > last || (own && !stream.opened)))
        this.close(stream, ErrorCode.refusedStream);
  }

  send(type: number, flags: number, stream: number, payload: Uint8Array): void {
    this.writer.header(type, flags, stream, payload.length);
    this.writer.bytes(payload);
    this.framesSent++;
    this.wake();
  }

  widen(stream: number, bytes: number): void {
    this.send(FrameType.windowUpdate, 0, stream, words(bytes));
  }

  /** Returns false if the block is too long to be sent. */
  sendBlock(type: number, flags: number, stream: number, fields: Buffer, ...before: Buffer[]): boolean {
    if (fields.length + FRAME_HEADER > (this.options.maxSendHeaderBlockLength ?? MAX_BLOCK)) {
      this.callBack(() => this.notify("frameError", undefined, stream, type, ErrorCode.frameSize));
      const refused = this.streams.get(stream);
      if (refused !== undefined && !this.isServer && !refused.hasHead)
        this.close(refused, ErrorCode.refusedStream);
      return false;
    }
    const shrunk = (this.remote.get(Setting.headerTableSize) as number) < TABLE_BYTES;
    const block = Buffer.concat([...before, ...(shrunk ? [EMPTY_TABLE] : []), fields]);
    const size = this.remote.get(Setting.maxFrameSize) as number;
    for (let at = 0; at === 0 || at < block.length; at += size) {
      const last = at + size >= block.length ? Flag.endHeaders : 0;
      const part = block.subarray(at, at + size);
      if (at === 0) this.#sendPadded(type, flags | last, stream, part, MAX_FRAME);
      else this.send(FrameType.continuation, last, stream, part);
    }
    return true;
  }

  /** Bytes that the next DATA frame of a stream may have. */
  room(stream: Stream): number {
    const window = (this.remote.get(Setting.initialWindowSize) as number) + stream.credit;
    return Math.min(window, this.sendWindow, this.remote.get(Setting.maxFrameSize) as number);
  }

  sendData(stream: Stream, bytes: Buffer, end: boolean): void {
    const size = this.#sendPadded(
      FrameType.data,
      end ? Flag.endStream : 0,
      stream.number,
      bytes,
      this.room(stream),
    );
    stream.credit -= size;
    this.sendWindow -= size;
  }

  /** Pads as the option `paddingStrategy` asks, to at most `room` bytes. Returns the size of the payload. */
  #sendPadded(type: number, flags: number, stream: number, content: Buffer, room: number): number {
    const { paddingStrategy } = this.options;
    const toAlign = paddingStrategy ? -(FRAME_HEADER + content.length) & 7 : 0;
    const wanted = paddingStrategy === constants.PADDING_STRATEGY_MAX ? MAX_PADDING : toAlign;
    // The byte that gives the length of the padding is a part of it.
    const padding = Math.min(wanted, room - content.length);
    const payload =
      padding > 0 ? Buffer.concat([Buffer.of(padding - 1), content], content.length + padding) : content;
    this.send(type, padding > 0 ? flags | Flag.padded : flags, stream, payload);
    return payload.length;
  }

  /** RFC 9113 lets a peer do so, and Node does. */
  ignorePriority(): void {
    this.loop.ignore("the priorities of HTTP/2 streams", "they did not change the order of frames");
  }

  /** Completes a write when the socket has taken the frames made so far. */
  whenWritten(request: StreamRequest): void {
    this.#framed.push(request);
  }

  callBack(callback: () => void): void {
    this.#callbacks.push(callback);
    this.wake();
  }

  /** There is work to do after the present callback, for `stream` if one is given. */
  wake(stream?: Stream): void {
    if (stream !== undefined && !stream.closed) this.#waiting.add(stream);
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.loop.after(0, this.step);
  }

  frameStreams(): void {
    for (const stream of this.#waiting) if (stream.frame()) this.#waiting.delete(stream);
  }

  /** Forgets all streams, without a word to the peer or to Node. */
  abandon(): void {
    this.streams.clear();
    this.#waiting.clear();
  }

  /** Hands the frames to the socket, unless that is still busy with earlier ones. */
  flush(): void {
    if (this.#writing || (this.writer.length === 0 && this.#framed.length === 0)) return;
    const requests = this.#framed;
    this.#framed = [];
    this.#writing = true;
    // The socket reports its failure by itself.
    const written = (): void => {
      this.#writing = false;
      if (requests.length === 0) this.wake();
      else this.callBack(() => requests.map((request) => request.oncomplete(0)));
    };
    const bytes = this.writer.take();
    if (this.socket?.destroyed === false) this.socket._writeGeneric(false, bytes, "buffer", written);
    else written();
  }

  /** Does what there is to do, up to the next call into Node. */
  readonly step = (): void => {
    this.#scheduled = true;
    while (this.#callbacks.length === 0 && this.#owner.receiveNext());
    const callback = this.#callbacks.shift();
    if (callback === undefined && !this.#writing) this.frameStreams();
    this.#scheduled = false;
    if (callback !== undefined || this.#callbacks.length > 0) this.wake();
    if (callback !== undefined) return void callback();
    this.flush();
    if (!this.#scheduled && !this.#writing) this.#owner.settled();
  };
}
