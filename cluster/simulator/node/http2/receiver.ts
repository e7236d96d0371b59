/** The receiving half of an HTTP/2 connection (RFC 9113): from bytes to calls into Node's `http2`. */
import {
  ConnectionError,
  checkLength,
  ErrorCode,
  Flag,
  FrameReader,
  FrameType,
  MAX_WINDOW,
  PREFACE,
  Setting,
  unpadded,
  words,
} from "../../../../protocols/http2/frames.ts";
import { type Field, HeaderDecoder, sizeOf } from "../../../../protocols/http2/hpack.ts";
import { UV_EOF } from "../stream-handle.ts";
import type { Connection } from "./connection.ts";
import { Limits } from "./limits.ts";
import { type Callback, Category, Failure } from "./native.ts";
import { initialSettings, type Settings, unpackSettings } from "./settings.ts";
import { Stream } from "./stream.ts";

/** Defaults of Node. */
const MAX_PAIRS = 128;
const MAX_LIST = 65_535;
const MAX_MEMORY_MB = 10;
/** Node drops a field with such a value. */
const BREAKS = /[\0\r\n]/;
const NOTHING = Buffer.alloc(0);

type Frame = readonly [type: number, flags: number, stream: number, payload: Buffer];

export interface Replies {
  /** The peer has acknowledged our oldest settings, which this returns. */
  settings(): Settings | undefined;
  /** The peer has sent settings. */
  remoteSettings(): void;
  ping(payload: Buffer, isReply: boolean): void;
  tooManyResets(): void;
}

export class Receiver {
  readonly #connection: Connection;
  readonly #replies: Replies;
  readonly #limits: Limits;
  readonly #reader = new FrameReader();
  readonly #decoder = new HeaderDecoder(Infinity);
  /** What has arrived and is not handled yet. A number is one of `Failure`. */
  readonly #frames: (Frame | number)[] = [];
  /** The part of the client's preface that is still to come. */
  #preface: Buffer;
  /** A header block that goes on in the next frame. */
  #block: Frame | undefined;
  #lastSeen = 0;
  #settled = false;
  #invalidFrames = 0;
  /** Streams that were rejected in a row, for lack of memory. */
  #rejected = 0;

  constructor(connection: Connection, replies: Replies) {
    this.#connection = connection;
    this.#replies = replies;
    this.#limits = new Limits(connection.loop, connection.options);
    this.#preface = connection.isServer ? PREFACE : NOTHING;
  }

  /** The peer may use settings of ours before it has acknowledged them. */
  allow(settings: Settings): void {
    this.#reader.maxFrame = Math.max(this.#reader.maxFrame, settings.get(Setting.maxFrameSize) ?? 0);
    this.#decoder.maxTable = Math.max(this.#decoder.maxTable, settings.get(Setting.headerTableSize) ?? 0);
  }

  push(bytes: Buffer): void {
    const length = Math.min(bytes.length, this.#preface.length);
    if (length > 0 && bytes.compare(this.#preface, 0, length, 0, length) !== 0)
      return void this.#frames.push(Failure.badPreface);
    this.#preface = this.#preface.subarray(length);
    this.#checked(() => this.#reader.push(bytes.subarray(length), (...frame) => this.#frames.push(frame)));
  }

  /** Handles one frame. Returns false if there is none. */
  next(): boolean {
    const frame = this.#frames.shift();
    if (typeof frame === "number") this.#notify("error", frame);
    else if (frame !== undefined) this.#checked(() => this.#handle(frame));
    return frame !== undefined;
  }

  #checked(body: () => void): void {
    try {
      body();
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#frames.push(Failure.protocol);
    }
  }

  #notify(callback: Callback, ...args: unknown[]): void {
    this.#connection.callBack(() => this.#connection.notify(callback, undefined, ...args));
  }

  #invalid(stream: Stream, code: number): void {
    this.#limits.requireWithin("maxSessionInvalidFrames", ++this.#invalidFrames);
    this.#connection.reset(stream, code);
  }

  #handle(frame: Frame): void {
    const [type, flags, id, payload] = frame;
    const connection = this.#connection;
    const stream = connection.streams.get(id);
    if ((this.#block !== undefined) !== (type === FrameType.continuation))
      throw new ConnectionError(ErrorCode.protocol, "a header block is broken");
    if (!this.#settled && type !== FrameType.settings)
      throw new ConnectionError(ErrorCode.protocol, "the peer does not begin with its settings");
    switch (type) {
      case FrameType.data:
        this.#data(stream, flags, payload);
        return;
      case FrameType.headers:
      case FrameType.pushPromise:
        this.#collect([type, flags, id, flags & Flag.padded ? unpadded(payload, 0) : payload]);
        return;
      case FrameType.continuation: {
        const [first, earlier, , start] = this.#block as Frame;
        this.#collect([first, earlier | flags, id, Buffer.concat([start, payload])]);
        return;
      }
      case FrameType.priority: {
        checkLength("PRIORITY", payload, 5);
        const parent = payload.readUInt32BE(0);
        this.#notify("priority", id, parent & MAX_WINDOW, payload.readUInt8(4) + 1, parent > MAX_WINDOW);
        return;
      }
      case FrameType.resetStream:
        checkLength("RST_STREAM", payload, 4);
        if (stream !== undefined) connection.close(stream, payload.readUInt32BE(0));
        if (connection.isServer && !connection.goAwaySent && !this.#limits.allowsReset())
          this.#replies.tooManyResets();
        return;
      case FrameType.settings:
        this.#settings(flags, payload);
        return;
      case FrameType.ping:
        checkLength("PING", payload, 8);
        if ((flags & Flag.ack) === 0) connection.send(FrameType.ping, Flag.ack, 0, payload);
        this.#replies.ping(Buffer.from(payload), (flags & Flag.ack) !== 0);
        return;
      case FrameType.goAway:
        this.#goAway(payload);
        return;
      case FrameType.windowUpdate:
        checkLength("WINDOW_UPDATE", payload, 4);
        if (id === 0) connection.sendWindow += payload.readUInt32BE(0) & MAX_WINDOW;
        else if (stream !== undefined) stream.credit += payload.readUInt32BE(0) & MAX_WINDOW;
        return;
      case FrameType.altSvc: {
        const [origin = "", rest] = prefixed(payload);
        this.#notify("altSvc", id, origin, rest.toString("latin1"));
        return;
      }
      case FrameType.origin: {
        const origins: string[] = [];
        for (let [origin, rest] = prefixed(payload); origin !== undefined; [origin, rest] = prefixed(rest))
          origins.push(origin);
        this.#notify("origin", origins);
        return;
      }
    }
  }

  #settings(flags: number, payload: Buffer): void {
    const { local, remote } = this.#connection;
    if (flags & Flag.ack) {
      for (const [id, value] of this.#replies.settings() ?? []) local.set(id, value);
      return;
    }
    if (payload.length % 6 !== 0) throw new ConnectionError(ErrorCode.frameSize, "settings cut short");
    this.#limits.requireWithin("maxSettings", payload.length / 6);
    for (const [id, value] of [...(this.#settled ? [] : initialSettings()), ...unpackSettings(payload)])
      remote.set(id, value);
    this.#settled = true;
    this.#connection.send(FrameType.settings, Flag.ack, 0, NOTHING);
    this.#replies.remoteSettings();
  }

  #goAway(payload: Buffer): void {
    checkLength("GOAWAY", payload.subarray(0, 8), 8);
    const last = payload.readUInt32BE(0) & MAX_WINDOW;
    const data = payload.length > 8 ? Buffer.from(payload.subarray(8)) : undefined;
    this.#connection.goAwayReceived = true;
    this.#notify("goAway", payload.readUInt32BE(4), last, data);
    this.#connection.refuseAbove(last, true);
  }

  #data(stream: Stream | undefined, flags: number, payload: Buffer): void {
    const connection = this.#connection;
    connection.unacknowledged += payload.length;
    if (connection.unacknowledged >= Math.max(1, connection.window >> 1)) {
      connection.widen(0, connection.unacknowledged);
      connection.unacknowledged = 0;
    }
    if (stream === undefined) return;
    if (stream.remoteEnded) return void this.#invalid(stream, ErrorCode.streamClosed);
    const content = flags & Flag.padded ? unpadded(payload, 0) : payload;
    if (stream.announced !== undefined) stream.announced -= content.length;
    if (!stream.hasHead || (stream.announced ?? 0) < 0) return void this.#invalid(stream, ErrorCode.protocol);
    if (content.length > 0) stream.deliver(content, payload.length);
    if ((flags & Flag.endStream) === 0) return;
    if (stream.announced) return void this.#invalid(stream, ErrorCode.protocol);
    stream.deliver(UV_EOF);
    this.#end(stream);
  }

  #end(stream: Stream): void {
    stream.remoteEnded = true;
    if (stream.localEnded) this.#connection.close(stream, ErrorCode.none);
  }

  #collect(frame: Frame): void {
    const [type, flags, id, block] = frame;
    this.#block = flags & Flag.endHeaders ? undefined : frame;
    if (this.#block !== undefined) return;
    const isPromise = type === FrameType.pushPromise;
    const start = isPromise ? 4 : flags & Flag.priority ? 5 : 0;
    if (block.length < start) throw new ConnectionError(ErrorCode.frameSize, "a header block is too short");
    // Whatever becomes of the stream, the tables must stay the same.
    const fields = this.#decoder.decode(block.subarray(start)).filter(([, value]) => !BREAKS.test(value));
    const number = isPromise ? block.readUInt32BE(0) & MAX_WINDOW : id;
    const known = this.#connection.streams.get(number);
    const stream = known ?? this.#accept(number);
    if (stream === undefined) return;
    if (isPromise) {
      stream.localEnded = true;
      const { streams } = this.#connection;
      const reserved = [...streams.values()].filter((each) => each.number % 2 === 0 && !each.hasHead);
      this.#limits.requireWithin("maxReservedRemoteStreams", reserved.length);
    }
    this.#headers(stream, known === undefined, flags, fields);
  }

  /** Undefined if the stream is refused, or was closed earlier. */
  #accept(number: number): Stream | undefined {
    const connection = this.#connection;
    if (connection.isOwn(number) || number <= this.#lastSeen || connection.goAwaySent) return undefined;
    this.#lastSeen = number;
    const refusal = this.#overload();
    this.#rejected = refusal === ErrorCode.enhanceYourCalm ? this.#rejected + 1 : 0;
    this.#limits.requireWithin("maxSessionRejectedStreams", this.#rejected);
    if (refusal !== undefined) return void connection.send(FrameType.resetStream, 0, number, words(refusal));
    const stream = new Stream(connection, number);
    stream.opened = true;
    connection.streams.set(number, stream);
    connection.lastAccepted = number;
    return stream;
  }

  #overload(): number | undefined {
    const connection = this.#connection;
    let [theirs, queued] = [0, 0];
    for (const stream of connection.streams.values()) {
      if (!connection.isOwn(stream.number)) theirs++;
      queued += stream.queued;
    }
    if (theirs >= (connection.local.get(Setting.maxConcurrentStreams) as number))
      return ErrorCode.refusedStream;
    return queued > (connection.options.maxSessionMemory ?? MAX_MEMORY_MB) * 1e6
      ? ErrorCode.enhanceYourCalm
      : undefined;
  }

  #headers(stream: Stream, isNew: boolean, flags: number, fields: readonly Field[]): void {
    const connection = this.#connection;
    const maxList = connection.local.get(Setting.maxHeaderListSize) as number;
    const size = fields.reduce((sum, field) => sum + sizeOf(field), 0);
    if (
      fields.length > (connection.options.maxHeaderListPairs ?? MAX_PAIRS) ||
      size > (maxList === initialSettings().get(Setting.maxHeaderListSize) ? MAX_LIST : maxList)
    )
      return void connection.reset(stream, ErrorCode.enhanceYourCalm);
    const field = (name: string): string | undefined => fields.find(([each]) => each === name)?.[1];
    const status = field(":status");
    const end = (flags & Flag.endStream) !== 0;
    const response = connection.isOwn(stream.number) ? Category.response : Category.pushResponse;
    const category = isNew ? Category.request : stream.hasHead ? Category.headers : response;
    const isWhole = isNew ? field(":method") === "CONNECT" || field(":path") : stream.hasHead ? end : status;
    if (!stream.hasHead && (connection.isServer || (!isNew && !status?.startsWith("1")))) {
      stream.hasHead = true;
      const length = field("content-length");
      const isEmpty = stream.isHeadRequest || status === "204" || status === "304";
      if (length !== undefined && !isEmpty) stream.announced = Number(length);
    }
    if (!isWhole || (end && stream.announced)) return void this.#invalid(stream, ErrorCode.protocol);
    this.#notify("headers", stream, stream.number, category, flags, fields.flat(), []);
    if (end) this.#end(stream);
  }
}

/** A text after its length in 16 bits, and what follows it. */
function prefixed(bytes: Buffer): [text: string | undefined, rest: Buffer] {
  if (bytes.length < 2) return [undefined, NOTHING];
  const end = 2 + bytes.readUInt16BE(0);
  return [bytes.toString("latin1", 2, end), bytes.subarray(end)];
}
