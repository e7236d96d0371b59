/** One gRPC call: its messages on a stream, its deadline and its status. */
import { encodeFields, type Field } from "../../../../protocols/http2/hpack.ts";
import { Framer } from "../../../../protocols/wire/framer.ts";
import { STATUS_NUMBERS } from "../../protocol/status.ts";
import type { Status } from "../channel.ts";
import { WAITING } from "../failure.ts";
import { type Closure, type Connection, Stream, type StreamHandlers } from "./connection.ts";
import { OK, statusOfClosure, statusOfTrailers, valueIn } from "./status.ts";

/** Bytes before each message: whether it is compressed, and its length. */
const PREFIX = 5;
const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** Bytes that are taken for a listener that does not read. */
const MOST_UNREAD = 16_384;
/** The fields that grpc-js sends before and after the timeout. Their length decides where the network splits a request. */
const ENCODINGS = encodeFields([
  ["grpc-accept-encoding", "identity,deflate,gzip"],
  ["accept-encoding", "identity"],
]);
const LAST_FIELDS = encodeFields([
  ["user-agent", "grpc-node-js/1.14.7"],
  ["content-type", "application/grpc"],
  ["te", "trailers"],
]);

export interface Listener {
  /** Returns whether it takes another before `resume`. */
  message(bytes: Buffer): boolean;
  /** Comes once, in a tick of its own. */
  ended(status: Status): void;
}

function prefixAt(bytes: Buffer, at: number): { readonly length: number; readonly isCompressed: boolean } {
  return { length: bytes.readUInt32BE(at + 1), isCompressed: bytes[at] === 1 };
}

/** The header has room for eight digits. */
function timeoutField(ms: number): Buffer {
  return encodeFields([["grpc-timeout", ms < 1e8 ? `${Math.ceil(ms)}m` : `${Math.ceil(ms / 1_000)}S`]]);
}

export class Call implements StreamHandlers {
  readonly #stream = new Stream(this);
  readonly #framer = new Framer(PREFIX, prefixAt);
  readonly #fields: Buffer;
  readonly #deadline: number;
  readonly #listener: Listener;
  readonly #timer: NodeJS.Timeout | undefined;
  #connection: Connection | undefined;
  #http = 0;
  /** A good status, which waits until all messages are taken. */
  #success: Status | undefined;
  #isPaused = false;
  #hasEnded = false;

  /** `fields` begin its header block. `deadline` is a time of `Date.now`, or Infinity. */
  constructor(fields: Buffer, deadline: number, listener: Listener) {
    this.#fields = fields;
    this.#deadline = deadline;
    this.#listener = listener;
    const left = deadline - Date.now();
    const expire = (): void =>
      this.cancel(STATUS_NUMBERS.DEADLINE_EXCEEDED, this.#connection ? "Deadline exceeded" : WAITING);
    if (left <= 0) process.nextTick(expire);
    else if (left <= LONGEST_TIMER_MS) this.#timer = setTimeout(expire, left);
  }

  start(connection: Connection): void {
    if (this.#hasEnded) return;
    const timeout =
      this.#deadline === Infinity ? [] : [timeoutField(Math.max(0, this.#deadline - Date.now()))];
    this.#stream.head = Buffer.concat([this.#fields, ENCODINGS, ...timeout, LAST_FIELDS]);
    this.#connection = connection;
    connection.add(this.#stream);
  }

  send(message: Buffer): void {
    if (this.#stream.isComplete || this.#hasEnded) return;
    const bytes = Buffer.allocUnsafe(PREFIX + message.length);
    bytes[0] = 0;
    bytes.writeUInt32BE(message.length, 1);
    bytes.set(message, PREFIX);
    this.#stream.messages.push(bytes);
    this.#connection?.wake();
  }

  /** No more messages are sent. */
  complete(): void {
    this.#stream.isComplete = true;
    this.#connection?.wake();
  }

  cancel(code: number, details: string): void {
    if (this.#hasEnded) return;
    this.#end({ code, details });
    this.#connection?.cancel(this.#stream);
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliver();
    this.#connection?.acknowledge(this.#stream);
  }

  headers(fields: readonly Field[], isLast: boolean): void {
    this.#http ||= Number(valueIn(fields, ":status") ?? 0);
    if (!isLast) return;
    const found = statusOfTrailers(fields, this.#http);
    if (found.code !== OK) return void this.#end(found);
    this.#success = found;
    this.#deliver();
  }

  data(bytes: Buffer): void {
    this.#framer.push(bytes);
    this.#deliver();
  }

  closed(closure: Closure): void {
    if (this.#success === undefined && !this.#hasEnded) this.#end(statusOfClosure(closure, this.#http));
  }

  #deliver(): void {
    while (!this.#isPaused && !this.#hasEnded) {
      const next = this.#framer.next();
      if (next === undefined) {
        if (this.#success) this.#end(this.#success);
        break;
      }
      // etcd compresses only the answers to compressed requests.
      if (next.head.isCompressed) this.cancel(STATUS_NUMBERS.INTERNAL, "Received a compressed message");
      else this.#isPaused = !this.#listener.message(next.payload);
    }
    this.#stream.isReading = !this.#isPaused || this.#framer.buffered < MOST_UNREAD;
  }

  #end(ended: Status): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    process.nextTick(this.#listener.ended, ended);
  }
}
