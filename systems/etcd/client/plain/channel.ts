/**
 * A channel without TLS for simulated runs, where grpc-js and Node's `http2` would take a fifth of the time. It sends what
 * grpc-js sends, and its calls end in the same words.
 */
import { EventEmitter } from "node:events";
import { Readable } from "node:stream";
import type { Metadata } from "@grpc/grpc-js";
import { noteSetting } from "../../../../core/secrets/secrets.ts";
import { encodeFields, type Field } from "../../../../protocols/http2/hpack.ts";
import { STATUS_NUMBERS } from "../../protocol/status.ts";
import type { CallHandle, CallOptions, CallStream, Channel, Status } from "../channel.ts";
import { NOBODY } from "../failure.ts";
import { Call, type Listener } from "./call.ts";
import { Connection } from "./connection.ts";
import { OK } from "./status.ts";

const CANCELLED = "Cancelled on client";

type Begin = (listener: Listener) => Call;

export class PlainChannel implements Channel {
  readonly #address: string;
  /** The pseudo-headers, by path. */
  readonly #heads = new Map<string, Buffer>();
  /** Calls that wait for a connection. */
  readonly #waiting: Call[] = [];
  /** Those who wait for the connection without a call. */
  readonly #awaiting: (() => void)[] = [];
  #connection: Connection | undefined;
  #resolving: NodeJS.Immediate | undefined;
  #isResolved = false;

  /** `address` is "host:port". Nothing is sent yet. */
  constructor(address: string) {
    this.#address = address;
  }

  makeUnaryRequest(
    path: string,
    serialize: (request: Buffer) => Buffer,
    deserialize: (answer: Buffer) => Buffer,
    request: Buffer,
    metadata: Metadata,
    options: CallOptions,
    done: (error: Status | null, answer?: Buffer) => void,
  ): CallHandle {
    let answer: Buffer | undefined;
    const call = this.#begin(path, metadata, options, {
      message(bytes) {
        if (answer !== undefined) call.cancel(STATUS_NUMBERS.UNIMPLEMENTED, "Too many responses received");
        answer = bytes;
        return true;
      },
      ended(ended) {
        if (ended.code !== OK) done(ended);
        else if (answer === undefined)
          done({ code: STATUS_NUMBERS.UNIMPLEMENTED, details: "No message received" });
        else done(null, deserialize(answer));
        unary.emit("status", ended);
      },
    });
    const unary = new Unary(call);
    call.send(serialize(request));
    call.complete();
    return unary;
  }

  makeBidiStreamRequest<Q, A>(
    path: string,
    serialize: (request: Q) => Buffer,
    deserialize: (response: Buffer) => A,
    metadata: Metadata,
    options: CallOptions,
  ): CallStream<Q> {
    return new Messages((listener) => this.#begin(path, metadata, options, listener), serialize, deserialize);
  }

  /** The first failure ends the wait, so it needs no deadline. */
  waitForReady(_deadline: number, done: () => void): void {
    if (this.#connection?.isReady) done();
    else this.#awaiting.push(done);
    this.#connect();
  }

  /** Calls that were sent go on. */
  close(): void {
    for (const call of this.#waiting.splice(0))
      call.cancel(STATUS_NUMBERS.UNAVAILABLE, "Channel closed before call started");
    clearImmediate(this.#resolving);
    this.#connection?.close();
  }

  #begin(path: string, metadata: Metadata, { deadline = Infinity }: CallOptions, listener: Listener): Call {
    const call = new Call(this.#fieldsOf(path, metadata), deadline, listener);
    if (this.#connection?.isReady) call.start(this.#connection);
    else {
      this.#waiting.push(call);
      // grpc-js takes a turn of the event loop to resolve the address, once.
      if (this.#isResolved) this.#connect();
      else this.#resolving ??= setImmediate(() => this.#connect());
    }
    return call;
  }

  #fieldsOf(path: string, metadata: Metadata): Buffer {
    let head = this.#heads.get(path);
    if (head === undefined) {
      head = encodeFields([
        [":authority", this.#address],
        [":method", "POST"],
        [":path", path],
        [":scheme", "http"],
      ]);
      this.#heads.set(path, head);
    }
    const own = Object.entries(metadata.getMap()) as Field[];
    for (const [name, value] of own) noteSetting(name, value);
    return own.length === 0 ? head : Buffer.concat([head, encodeFields(own)]);
  }

  #connect(): void {
    if (this.#connection !== undefined) return;
    this.#isResolved = true;
    const colon = this.#address.lastIndexOf(":");
    const connection = new Connection(this.#address.slice(0, colon), Number(this.#address.slice(colon + 1)), {
      ready: () => {
        for (const call of this.#waiting.splice(0)) call.start(connection);
        for (const done of this.#awaiting.splice(0)) done();
      },
      spent: () => {
        if (this.#connection !== connection) return;
        this.#connection = undefined;
        for (const done of this.#awaiting.splice(0)) done();
        for (const call of this.#waiting.splice(0))
          setImmediate(() => call.cancel(STATUS_NUMBERS.UNAVAILABLE, NOBODY));
      },
    });
    this.#connection = connection;
  }
}

class Unary extends EventEmitter implements CallHandle {
  readonly #call: Call;

  constructor(call: Call) {
    super();
    this.#call = call;
  }

  cancel(): void {
    this.#call.cancel(STATUS_NUMBERS.CANCELLED, CANCELLED);
  }
}

class Messages<Q, A> extends Readable implements CallStream<Q> {
  readonly #call: Call;
  readonly #serialize: (request: Q) => Buffer;

  constructor(begin: Begin, serialize: (request: Q) => Buffer, deserialize: (response: Buffer) => A) {
    super({ objectMode: true });
    this.#serialize = serialize;
    this.#call = begin({
      message: (bytes) => {
        const response = this.#converted(deserialize, bytes, "Response message parsing error");
        return response === undefined || this.push(response);
      },
      ended: (ended) => {
        this.push(null);
        if (ended.code !== OK) this.emit("error", Object.assign(new Error(ended.details), ended));
        this.emit("status", ended);
      },
    });
  }

  write(request: Q): void {
    const bytes = this.#converted(this.#serialize, request, "Request message serialization failure");
    if (bytes !== undefined) this.#call.send(bytes);
  }

  end(): void {
    this.#call.complete();
  }

  cancel(): void {
    this.#call.cancel(STATUS_NUMBERS.CANCELLED, CANCELLED);
  }

  override _read(): void {
    this.#call.resume();
  }

  /** Undefined if it has failed, which ends the call. */
  #converted<From, To>(convert: (value: From) => To, value: From, failure: string): To | undefined {
    try {
      return convert(value);
    } catch (error) {
      return void this.#call.cancel(STATUS_NUMBERS.INTERNAL, `${failure}: ${(error as Error).message}`);
    }
  }
}
