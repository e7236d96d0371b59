/** The handle of an HTTP/2 stream. Its public methods without a comment are those that Node calls. */

import { noteSetting } from "../../../../core/secrets/secrets.ts";
import { ErrorCode, Flag, FrameType } from "../../../../protocols/http2/frames.ts";
import { encodeFields, type Field } from "../../../../protocols/http2/hpack.ts";
import { errno } from "../../files/constants.ts";
import type { Within } from "../event-loop.ts";
import { StreamHandle, type StreamRequest, UV_EOF } from "../stream-handle.ts";
import type { Connection } from "./connection.ts";
import { Failure, fieldsOf, type HeaderList, StreamOption } from "./native.ts";

/** nghttp2's numbers. */
const State = { idle: 1, open: 2, halfClosedLocal: 5, halfClosedRemote: 6, closed: 7 } as const;
export const DEFAULT_WEIGHT = 16;
const NOTHING = Buffer.alloc(0);

interface Write {
  readonly request: StreamRequest;
  bytes: Buffer;
}

export class Stream extends StreamHandle {
  readonly number: number;
  /** The context of the stream's callbacks. */
  readonly within: Within;
  /** Whether the peer knows of the stream. A request may have to wait until others have ended. */
  opened = false;
  localEnded = false;
  remoteEnded = false;
  closed = false;
  /** Whether the peer's request, or its final response, has come. */
  hasHead = false;
  /** The response has no content, whatever its length is said to be. */
  isHeadRequest = false;
  /** Bytes of content that the peer has announced and not yet sent. */
  announced: number | undefined;
  /** What the peer lets this stream send beyond the initial window, less what was sent. */
  credit = 0;
  /** Bytes received that the peer has not been given room for again. */
  unacknowledged = 0;
  readonly #connection: Connection;
  readonly #blocks: { readonly fields: readonly Field[]; readonly end: boolean }[] = [];
  readonly #writes: Write[] = [];
  /** What follows the content, once its headers are submitted. */
  #ending: "end" | "trailers" | undefined;
  #writable = true;
  #reading = false;
  #destroyed = false;
  /** Bytes that arrived while the program did not read. */
  #unread = 0;

  constructor(connection: Connection, number: number) {
    super();
    this.#connection = connection;
    this.number = number;
    this.within = connection.loop.keepContext();
  }

  id(): number {
    return this.number;
  }

  respond(headers: HeaderList, options: number): number {
    const end = (options & StreamOption.noPayload) !== 0 || !this.#writable;
    if (end) this.#writable = false;
    else this.#ending = options & StreamOption.trailers ? "trailers" : "end";
    return this.#submit(fieldsOf(headers), end);
  }

  info(headers: HeaderList): number {
    return this.#submit(fieldsOf(headers), false);
  }

  trailers(headers: HeaderList): number {
    if (headers[1] > 0) return this.#submit(fieldsOf(headers), true);
    this.#ending = "end";
    this.#connection.wake(this);
    return 0;
  }

  pushPromise(headers: HeaderList): Stream | number {
    return this.closed ? Failure.streamClosed : this.#connection.promise(this, fieldsOf(headers));
  }

  rstStream(code: number): void {
    this.#connection.frameStreams();
    this.#connection.reset(this, code);
  }

  readStart(): number {
    this.#reading = true;
    this.#acknowledge();
    return 0;
  }

  readStop(): number {
    this.#reading = false;
    return 0;
  }

  /** Node reports what the program has read. The window here follows `readStart` and `readStop`. */
  consumeInbound(): void {}

  /** 1 tells Node that it is done. */
  shutdown(): number {
    this.#writable = false;
    this.#connection.wake(this);
    return 1;
  }

  destroy(): void {
    this.#destroyed = true;
    for (const { request } of this.#writes.splice(0))
      this.#connection.loop.after(0, () => request.oncomplete(-errno.ECANCELED));
  }

  refreshState(): void {
    const { binding, receiveWindow } = this.#connection;
    const ends = [Number(this.localEnded), Number(this.remoteEnded)];
    binding.streamState.set([this.#state, DEFAULT_WEIGHT, 0, ...ends, receiveWindow - this.unacknowledged]);
  }

  protected write(request: StreamRequest, bytes: Buffer): number {
    if (!this.#writable || this.#destroyed) return UV_EOF;
    this.#writes.push({ request, bytes });
    this.#connection.wake(this);
    return 0;
  }

  /** Bytes that wait to be sent. */
  get queued(): number {
    return this.#writes.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Takes the content of a DATA frame of `size` bytes, or the end. */
  deliver(read: Buffer | typeof UV_EOF, size = 0): void {
    this.unacknowledged += size;
    this.#unread += size;
    this.#connection.callBack(() => {
      if (this.#destroyed) return;
      this.within(() => this.emitRead(read));
      if (this.#reading) this.#acknowledge();
    });
  }

  /** Makes frames of what waits, as far as the windows allow. Returns false if something still waits. */
  frame(): boolean {
    const connection = this.#connection;
    if (this.#blocks.length > 0 && !this.opened && !connection.open(this)) return false;
    for (const { fields, end } of this.#blocks.splice(0)) {
      const flags = end ? Flag.endStream : 0;
      if (!connection.sendBlock(FrameType.headers, flags, this.number, encodeFields(fields))) return true;
      if (end) this.#end();
    }
    while (this.#ending !== undefined && (this.#writes.length > 0 || !this.#writable)) {
      const [write] = this.#writes;
      const bytes = write?.bytes.subarray(0, Math.max(0, connection.room(this))) ?? NOTHING;
      if (write !== undefined) {
        if (bytes.length === 0 && write.bytes.length > 0) return false;
        write.bytes = write.bytes.subarray(bytes.length);
        if (write.bytes.length === 0) connection.whenWritten((this.#writes.shift() as Write).request);
      }
      const ending = this.#writes.length === 0 && !this.#writable ? this.#ending : undefined;
      if (bytes.length > 0 || ending === "end") connection.sendData(this, bytes, ending === "end");
      if (ending === undefined) continue;
      this.#ending = undefined;
      if (ending === "end") this.#end();
      else connection.callBack(() => this.#destroyed || connection.notify("wantTrailers", this));
    }
    return true;
  }

  /** Tells the program that the stream is over. */
  reportClosed(code: number): void {
    this.#connection.callBack(() => this.#destroyed || this.#connection.notify("streamClosed", this, code));
  }

  get #state(): number {
    if (!this.opened) return State.idle;
    if (this.closed) return State.closed;
    if (this.localEnded) return State.halfClosedLocal;
    return this.remoteEnded ? State.halfClosedRemote : State.open;
  }

  #submit(fields: readonly Field[], end: boolean): number {
    for (const [name, value] of fields) noteSetting(name, value);
    this.#blocks.push({ fields, end });
    this.#connection.wake(this);
    return 0;
  }

  #end(): void {
    this.localEnded = true;
    if (this.remoteEnded) this.#connection.close(this, ErrorCode.none);
  }

  #acknowledge(): void {
    if (this.remoteEnded || this.closed || this.#unread < Math.max(1, this.#connection.receiveWindow >> 1))
      return;
    this.#connection.widen(this.number, this.#unread);
    this.unacknowledged -= this.#unread;
    this.#unread = 0;
  }
}
