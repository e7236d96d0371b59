/**
 * A client's HTTP/2 connection in plain text. It makes the writes that Node's `http2` would make, at the same moments:
 * frames leave together once the present callback and its promises are done, and each frame that arrives has its own turn.
 */
import { connect, type Socket } from "node:net";
import {
  ConnectionError,
  checkLength,
  ErrorCode,
  Flag,
  FrameReader,
  FrameType,
  FrameWriter,
  INITIAL_WINDOW,
  MAX_FRAME,
  MAX_WINDOW,
  PREFACE,
  Setting,
  unpadded,
  words,
} from "../../../../protocols/http2/frames.ts";
import { type Field, HeaderDecoder, TABLE_BYTES } from "../../../../protocols/http2/hpack.ts";

const NOTHING = Buffer.alloc(0);
const SETTINGS = Buffer.concat([Buffer.of(0, Setting.initialWindowSize), words(INITIAL_WINDOW)]);
/** In a header block: the table has no room from now on. */
const EMPTY_TABLE = Buffer.of(0x20);
/** Bytes received after which the server gets room for them again. */
const HALF_WINDOW = INITIAL_WINDOW >> 1;
const settled = Promise.resolve();

type Frame = readonly [type: number, flags: number, stream: number, payload: Buffer];

/** Why a stream is over: one of ErrorCode, with the error behind it if there is one, or the end of the connection. */
export type Closure = { readonly code: number; readonly error?: NodeJS.ErrnoException } | "dropped";

export interface StreamHandlers {
  headers(fields: readonly Field[], isLast: boolean): void;
  data(bytes: Buffer): void;
  closed(closure: Closure): void;
}

export class Stream {
  readonly handlers: StreamHandlers;
  /** What is yet to be sent: the header block, and then the messages, each in a write of its own. */
  head: Buffer | undefined;
  readonly messages: Buffer[] = [];
  /** Whether no message will be added. */
  isComplete = false;
  /** While it is false, the server gets no more room. */
  isReading = true;
  /** 0 until its headers are sent. */
  id = 0;
  localEnded = false;
  remoteEnded = false;
  /** What the server lets it send beyond the initial window, less what was sent. */
  credit = 0;
  unacknowledged = 0;

  constructor(handlers: StreamHandlers) {
    this.handlers = handlers;
  }
}

export interface ConnectionHandlers {
  /** The server has sent its settings. */
  ready(): void;
  /** It takes no new streams, or never will. This may be repeated. */
  spent(): void;
}

export class Connection {
  isReady = false;
  readonly #socket: Socket;
  readonly #handlers: ConnectionHandlers;
  readonly #reader = new FrameReader();
  readonly #writer = new FrameWriter();
  readonly #decoder = new HeaderDecoder(Infinity);
  /** Frames that have arrived and are not handled yet. */
  readonly #frames: Frame[] = [];
  /** Those that are not closed, and those among them that the server knows. */
  readonly #streams = new Set<Stream>();
  readonly #opened = new Map<number, Stream>();
  readonly #remote = new Map<number, number>();
  /** A header block that goes on in the next frame. */
  #block: Frame | undefined;
  #nextId = 1;
  #sendWindow = INITIAL_WINDOW;
  #unacknowledged = 0;
  #isScheduled = false;
  #isClosing = false;
  /** Whether the server has sent GOAWAY. */
  #hasLeft = false;

  constructor(host: string, port: number, handlers: ConnectionHandlers) {
    this.#handlers = handlers;
    this.#socket = connect({ host, port, noDelay: true }, () => {
      this.#writer.bytes(PREFACE);
      this.#send(FrameType.settings, 0, 0, SETTINGS);
    })
      .on("data", (chunk: Buffer) => this.#receive(chunk))
      .on("error", (error) => this.#fail(this.#closureOf(error)))
      .on("close", () => this.#fail("dropped"));
  }

  /** Only while it is ready and not spent. */
  add(stream: Stream): void {
    this.#streams.add(stream);
    this.wake();
  }

  /** To be called after a stream has got more to send. */
  wake(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void settled.then(this.#afterPromises);
  }

  /** Gives the server room for what the stream has read. */
  acknowledge(stream: Stream): void {
    if (stream.unacknowledged < HALF_WINDOW || !stream.isReading || stream.remoteEnded) return;
    if (this.#streams.has(stream))
      this.#send(FrameType.windowUpdate, 0, stream.id, words(stream.unacknowledged));
    stream.unacknowledged = 0;
  }

  /** Its handlers hear no more of it. */
  cancel(stream: Stream): void {
    if (!this.#streams.has(stream)) return;
    stream.isComplete = true;
    this.#frame(stream);
    if (stream.id !== 0) this.#send(FrameType.resetStream, 0, stream.id, words(ErrorCode.cancel));
    this.#forget(stream);
  }

  /** Ends it once its streams are over. */
  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#socket.connecting) this.#socket.destroy();
    else {
      for (const stream of this.#streams) this.#frame(stream);
      this.#goAway();
    }
  }

  readonly #afterPromises = (): void => process.nextTick(this.#step);

  readonly #step = (): void => {
    this.#isScheduled = false;
    try {
      for (let frame = this.#frames.shift(); frame; frame = this.#frames.shift())
        if (this.#handle(frame)) return void this.wake();
    } catch (error) {
      this.#reject(error);
    }
    this.#isScheduled = true;
    let hasMore = false;
    for (const stream of this.#streams) hasMore = this.#frame(stream) || hasMore;
    this.#flush();
    if (this.#isClosing && this.#streams.size === 0 && this.#socket.writable) {
      this.#goAway();
      this.#flush();
      this.#socket.end();
    }
    this.#isScheduled = false;
    if (hasMore) this.wake();
  };

  #flush(): void {
    if (this.#writer.length === 0) return;
    const bytes = this.#writer.take();
    if (this.#socket.writable) this.#socket.write(bytes);
  }

  #send(type: number, flags: number, id: number, payload: Buffer): void {
    this.#writer.header(type, flags, id, payload.length);
    this.#writer.bytes(payload);
    this.wake();
  }

  #goAway(): void {
    this.#send(FrameType.goAway, 0, 0, words(0, ErrorCode.none));
  }

  /** Frames the stream's next message, as far as the windows allow. Returns whether there may be more to frame at once. */
  #frame(stream: Stream): boolean {
    if (stream.localEnded || (stream.id === 0 && !this.#open(stream))) return false;
    const { messages } = stream;
    if (messages.length === 0 && !stream.isComplete) return false;
    const window = this.#remote.get(Setting.initialWindowSize) ?? INITIAL_WINDOW;
    const largest = this.#remote.get(Setting.maxFrameSize) ?? MAX_FRAME;
    for (;;) {
      const rest = messages[0] ?? NOTHING;
      const room = Math.max(0, Math.min(window + stream.credit, this.#sendWindow, largest));
      const isWhole = rest.length <= room;
      if (!isWhole && room === 0) return false;
      if (isWhole) messages.shift();
      else messages[0] = rest.subarray(room);
      const bytes = isWhole ? rest : rest.subarray(0, room);
      stream.localEnded = stream.isComplete && messages.length === 0;
      stream.credit -= bytes.length;
      this.#sendWindow -= bytes.length;
      this.#send(FrameType.data, stream.localEnded ? Flag.endStream : 0, stream.id, bytes);
      if (stream.localEnded && stream.remoteEnded) this.#close(stream, { code: ErrorCode.none });
      if (isWhole) return messages.length > 0 || stream.remoteEnded;
    }
  }

  /** Sends the header block, unless the server allows no more streams for now. */
  #open(stream: Stream): boolean {
    if (this.#opened.size >= (this.#remote.get(Setting.maxConcurrentStreams) ?? Infinity)) return false;
    const isShrunk = (this.#remote.get(Setting.headerTableSize) ?? TABLE_BYTES) < TABLE_BYTES;
    const block = isShrunk ? Buffer.concat([EMPTY_TABLE, stream.head as Buffer]) : (stream.head as Buffer);
    stream.id = this.#nextId;
    this.#nextId += 2;
    this.#opened.set(stream.id, stream);
    for (let at = 0; at < block.length; at += MAX_FRAME) {
      const flags = at + MAX_FRAME >= block.length ? Flag.endHeaders : 0;
      const type = at === 0 ? FrameType.headers : FrameType.continuation;
      this.#send(type, flags, stream.id, block.subarray(at, at + MAX_FRAME));
    }
    return true;
  }

  #forget(stream: Stream): void {
    this.#streams.delete(stream);
    this.#opened.delete(stream.id);
    this.wake();
  }

  #close(stream: Stream, closure: Closure): void {
    this.#forget(stream);
    stream.handlers.closed(closure);
  }

  #closureOf(error: NodeJS.ErrnoException): Closure {
    if (error.syscall !== "read") return "dropped";
    return error.code === "ECONNRESET" && this.#hasLeft
      ? { code: ErrorCode.none }
      : { code: ErrorCode.internal, error };
  }

  #fail(closure: Closure): void {
    this.#frames.length = 0;
    this.#socket.destroy();
    this.#handlers.spent();
    for (const stream of this.#streams) this.#close(stream, closure);
  }

  #reject(error: unknown): void {
    if (!(error instanceof ConnectionError)) throw error;
    this.#fail({ code: ErrorCode.internal, error: new Error("Protocol error") });
  }

  #receive(chunk: Buffer): void {
    try {
      this.#reader.push(chunk, this.#arrived);
    } catch (error) {
      this.#reject(error);
    }
    if (!this.#isScheduled) this.#step();
  }

  readonly #arrived = (...frame: Frame): void => void this.#frames.push(frame);

  /** Returns whether a handler was called, whose promises then have their turn. Throws ConnectionError. */
  #handle([type, flags, id, payload]: Frame): boolean {
    if ((this.#block !== undefined) !== (type === FrameType.continuation))
      throw new ConnectionError(ErrorCode.protocol, "a header block is broken");
    if (!this.isReady && type !== FrameType.settings)
      throw new ConnectionError(ErrorCode.protocol, "the server does not begin with its settings");
    const stream = this.#opened.get(id);
    switch (type) {
      case FrameType.data:
        return this.#data(stream, flags, payload);
      case FrameType.headers: {
        const block = flags & Flag.padded ? unpadded(payload, 0) : payload;
        return this.#collect([type, flags, id, flags & Flag.priority ? block.subarray(5) : block]);
      }
      case FrameType.continuation: {
        const [first, earlier, , start] = this.#block as Frame;
        return this.#collect([first, earlier | flags, id, Buffer.concat([start, payload])]);
      }
      case FrameType.resetStream:
        checkLength("RST_STREAM", payload, 4);
        if (stream !== undefined) this.#close(stream, { code: payload.readUInt32BE(0) });
        return stream !== undefined;
      case FrameType.settings:
        return (flags & Flag.ack) === 0 && this.#settings(payload);
      case FrameType.ping:
        checkLength("PING", payload, 8);
        if ((flags & Flag.ack) === 0) this.#send(FrameType.ping, Flag.ack, 0, payload);
        return false;
      case FrameType.goAway:
        checkLength("GOAWAY", payload.subarray(0, 8), 8);
        this.#leave(payload.readUInt32BE(0) & MAX_WINDOW, payload.readUInt32BE(4));
        return true;
      case FrameType.windowUpdate:
        checkLength("WINDOW_UPDATE", payload, 4);
        if (id === 0) this.#sendWindow += payload.readUInt32BE(0) & MAX_WINDOW;
        else if (stream !== undefined) stream.credit += payload.readUInt32BE(0) & MAX_WINDOW;
        return false;
      case FrameType.pushPromise:
        throw new ConnectionError(ErrorCode.protocol, "gRPC has no pushes");
      default:
        return false;
    }
  }

  #settings(payload: Buffer): boolean {
    if (payload.length % 6 !== 0) throw new ConnectionError(ErrorCode.frameSize, "settings cut short");
    for (let at = 0; at < payload.length; at += 6)
      this.#remote.set(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    this.#send(FrameType.settings, Flag.ack, 0, NOTHING);
    if (this.isReady) return false;
    this.isReady = true;
    this.#handlers.ready();
    return true;
  }

  /** The server will not look at the streams above `last`. */
  #leave(last: number, code: number): void {
    if (code !== ErrorCode.none)
      return void this.#fail({ code, error: new Error(`Session closed with error code ${code}`) });
    this.#hasLeft = true;
    this.#handlers.spent();
    for (const stream of this.#streams)
      if (stream.id === 0 || stream.id > last) this.#close(stream, { code: ErrorCode.refusedStream });
    this.close();
  }

  #data(stream: Stream | undefined, flags: number, payload: Buffer): boolean {
    this.#unacknowledged += payload.length;
    if (this.#unacknowledged >= HALF_WINDOW) {
      this.#send(FrameType.windowUpdate, 0, 0, words(this.#unacknowledged));
      this.#unacknowledged = 0;
    }
    if (stream === undefined) return false;
    stream.unacknowledged += payload.length;
    stream.handlers.data(flags & Flag.padded ? unpadded(payload, 0) : payload);
    if (flags & Flag.endStream) this.#ended(stream);
    this.acknowledge(stream);
    return true;
  }

  #collect(frame: Frame): boolean {
    const [, flags, id, block] = frame;
    this.#block = flags & Flag.endHeaders ? undefined : frame;
    if (this.#block !== undefined) return false;
    // Whatever has become of the stream, the tables must stay the same.
    const fields = this.#decoder.decode(block);
    const stream = this.#opened.get(id);
    const isLast = (flags & Flag.endStream) !== 0;
    if (stream === undefined) return false;
    stream.handlers.headers(fields, isLast);
    if (isLast) this.#ended(stream);
    return isLast;
  }

  #ended(stream: Stream): void {
    stream.remoteEnded = stream.isComplete = true;
    if (stream.localEnded) this.#close(stream, { code: ErrorCode.none });
  }
}
