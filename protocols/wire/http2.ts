/** HTTP/2 (RFC 9113), and gRPC on it. */

import type { MessageFields } from "../../core/result.ts";
import { ErrorCode, Flag, FRAME_HEADER, FrameType, MAX_WINDOW, PREFACE, unpadded } from "../http2/frames.ts";
import { type Field, HeaderDecoder } from "../http2/hpack.ts";
import { etcdStreamEnd } from "./etcd/messages.ts";
import { Body, headerOf, httpRequest, httpText, isCompressed } from "./http1.ts";
import type { Output, Parser, Request, Side } from "./parser.ts";
import type { Schemas } from "./protobuf.ts";

/** The names of gRPC's status codes, by number. */
const STATUSES =
  `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED
  RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS
  UNAUTHENTICATED`.split(/\s+/);
/** Before each gRPC message: whether it is compressed (1), and its length (4). */
const PREFIX = 5;
/** Bytes of the weight and the dependency that a HEADERS frame may begin with. */
const PRIORITY = 5;

/** One direction of a stream. */
interface Half {
  headers: readonly Field[];
  readonly body: Body;
  /** The bytes of an incomplete gRPC message. */
  rest: Buffer;
}

interface Stream extends Record<Side, Half> {
  readonly id: number;
  /** The latest request. */
  request?: Request;
}

/** One direction of the connection. */
class Sender {
  readonly decoder = Object.assign(new HeaderDecoder(Infinity), { maxTable: Infinity });
  /** A block of headers that is to be continued, and the first frame of it. */
  block = { type: 0, flags: 0, bytes: Buffer.alloc(0) as Buffer };
}

export class Http2Parser implements Parser {
  readonly #output: Output;
  readonly #schemas: Schemas;
  readonly #wantsFields: boolean;
  readonly #senders = { client: new Sender(), server: new Sender() };
  readonly #streams = new Map<number, Stream>();
  #hasPreface = false;
  #isWithinHeaders = false;

  constructor(output: Output, { schemas, wantsFields = false }: { schemas: Schemas; wantsFields?: boolean }) {
    this.#output = output;
    this.#schemas = schemas;
    this.#wantsFields = wantsFields;
  }

  get isBetweenRequests(): boolean {
    return (
      !this.#isWithinHeaders &&
      [...this.#streams.values()].every(({ request, client }) => request && client.rest.length === 0)
    );
  }

  read(side: Side, bytes: Buffer): number {
    if (side === "client" && !this.#hasPreface) {
      this.#hasPreface = bytes.length >= PREFACE.length;
      return this.#hasPreface ? PREFACE.length : 0;
    }
    const end = bytes.length < FRAME_HEADER ? Infinity : FRAME_HEADER + bytes.readUIntBE(0, 3);
    if (bytes.length < end) return 0;
    const [type, flags] = [bytes.readUInt8(3), bytes.readUInt8(4)];
    const id = bytes.readUInt32BE(5) & MAX_WINDOW;
    const payload = bytes.subarray(FRAME_HEADER, end);
    const content = (): Buffer => (flags & Flag.padded ? unpadded(payload, 0) : payload);
    const sender = this.#senders[side];
    const stream = this.#streams.get(id);
    if (side === "client")
      this.#isWithinHeaders =
        (type === FrameType.headers || type === FrameType.continuation) && !(flags & Flag.endHeaders);
    switch (type) {
      case FrameType.headers:
      case FrameType.pushPromise: {
        const skipped = type === FrameType.pushPromise ? 4 : flags & Flag.priority ? PRIORITY : 0;
        sender.block = { type, flags, bytes: content().subarray(skipped) };
        if (flags & Flag.endHeaders) this.#headers(side, id);
        break;
      }
      case FrameType.continuation:
        sender.block.bytes = Buffer.concat([sender.block.bytes, payload]);
        if (flags & Flag.endHeaders) this.#headers(side, id);
        break;
      case FrameType.data:
        if (stream !== undefined) this.#data(side, stream, content());
        if (stream !== undefined && flags & Flag.endStream) this.#end(side, stream);
        break;
      case FrameType.resetStream: {
        const text = `RST_STREAM ${errorName(payload.readUInt32BE(0))}`;
        if (stream?.request !== undefined && side === "server")
          this.#output.response(stream.request, text, true, this.#closed(stream, text));
        else if (stream !== undefined)
          this.#output.note(
            `${text} of ${headerOf(stream.client.headers, ":path")}`,
            this.#closed(stream, text),
          );
        this.#streams.delete(id);
        break;
      }
      case FrameType.goAway:
        this.#output.note(`GOAWAY ${errorName(payload.readUInt32BE(4))}`);
        break;
      case FrameType.ping:
        this.#output.note(flags & Flag.ack ? "PING acknowledged" : "PING");
    }
    return end;
  }

  #headers(side: Side, id: number): void {
    const { decoder, block } = this.#senders[side];
    // Every block changes the table, also one that is not shown.
    const headers = decoder.decode(block.bytes);
    if (side === "client" && headerOf(headers, ":path") !== undefined)
      this.#streams.set(id, { id, client: half(), server: half() });
    const stream = this.#streams.get(id);
    if (stream === undefined || block.type === FrameType.pushPromise) return;
    if (!headerOf(headers, ":status")?.startsWith("1"))
      stream[side].headers = [...stream[side].headers, ...headers];
    if (block.flags & Flag.endStream) this.#end(side, stream);
  }

  #data(side: Side, stream: Stream, bytes: Buffer): void {
    const own = stream[side];
    const path = headerOf(stream.client.headers, ":path") ?? "";
    const place = { side, stream: stream.id, route: path, headers: own.headers };
    if (!isGrpc(own)) {
      this.#output.content?.({
        ...place,
        protocol: "http",
        bytes,
        isError: Number(headerOf(own.headers, ":status")) >= 400,
        isCompressed: isCompressed(own.headers),
      });
      return void own.body.add(bytes);
    }
    const operation = path.replace(/^\/(.*\.)?/, "");
    own.rest = Buffer.concat([own.rest, bytes]);
    while (own.rest.length >= PREFIX && own.rest.length >= PREFIX + own.rest.readUInt32BE(1)) {
      const message = own.rest.subarray(PREFIX, PREFIX + own.rest.readUInt32BE(1));
      const isPlain = own.rest[0] === 0;
      this.#output.content?.({ ...place, protocol: "grpc", bytes: message, isCompressed: !isPlain });
      const text = isPlain ? this.#schemas.text(path, side, message) : `${message.length} bytes, compressed`;
      const fields =
        isPlain && this.#wantsFields ? this.#schemas.fields(path, side, stream.id, message) : undefined;
      own.rest = own.rest.subarray(PREFIX + message.length);
      if (side === "server") this.#output.response(stream.request ?? "grpc", text, false, fields);
      else
        stream.request = this.#output.request({
          protocol: "grpc",
          operation,
          text: `${operation} ${text}`,
          fields,
          source: path,
          stream: stream.request === undefined ? stream.id : undefined,
        });
    }
  }

  #end(side: Side, stream: Stream): void {
    const { headers, body } = stream[side];
    const header = (name: string): string => headerOf(headers, name) ?? "";
    if (side === "client") {
      if (isGrpc(stream.client)) return;
      const [method, path] = [header(":method"), header(":path")];
      const request = httpRequest(method, path, httpText(`${method} ${path}`, body, headers));
      stream.request = this.#output.request({ ...request, stream: stream.id });
      return;
    }
    this.#streams.delete(stream.id);
    const [code, status] = [header("grpc-status"), header(":status")];
    if (code === "")
      this.#output.response(stream.request ?? "http", httpText(status, body, headers), Number(status) >= 400);
    else if (code !== "0") {
      const message = header("grpc-message").replaceAll("%20", " ");
      const text = `${STATUSES[Number(code)] ?? code} ${message}`;
      this.#output.response(stream.request ?? "grpc", text, true, this.#closed(stream, message || text));
    }
  }

  #closed({ id, client }: Stream, reason: string): MessageFields | undefined {
    return this.#wantsFields ? etcdStreamEnd(headerOf(client.headers, ":path") ?? "", id, reason) : undefined;
  }
}

function half(): Half {
  return { headers: [], body: new Body(), rest: Buffer.alloc(0) };
}

function isGrpc({ headers }: Half): boolean {
  return headerOf(headers, "content-type")?.startsWith("application/grpc") === true;
}

function errorName(code: number): string {
  return Object.entries(ErrorCode).find((entry) => entry[1] === code)?.[0] ?? String(code);
}
