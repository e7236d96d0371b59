/**
 * Decodes the bytes of one TCP connection into messages. The protocol is recognised from its first bytes. From
 * the first byte that is not understood, the rest of the connection is shown as bytes.
 */

import type { Decoded } from "../../core/cluster/traffic/decoded.ts";
import { finished, messageText, summaryOf } from "../../core/cluster/traffic/text.ts";
import type { MessageFields } from "../../core/result.ts";
import { withGateway } from "./etcd/gateway.ts";
import { Http1Parser } from "./http1.ts";
import { Http2Parser } from "./http2.ts";
import { MysqlParser } from "./mysql.ts";
import type { Content, Output, Parser, Side } from "./parser.ts";
import { PostgresParser } from "./postgres.ts";
import type { Schemas } from "./protobuf.ts";
import { RespParser } from "./resp.ts";

export interface Message<Tag> {
  /** The tag of its last byte. */
  readonly tag: Tag;
  readonly what: string;
  /** More of the text, if `what` is truncated. */
  readonly whole?: string;
  readonly decoded?: Decoded;
  /** The same as data, for the APIs that reports follow. */
  readonly fields?: MessageFields | undefined;
  /** The whole statement, with its secrets; or the path of a gRPC method. */
  readonly source?: string | undefined;
  /** The HTTP/2 stream that it opens. */
  readonly stream?: number | undefined;
}

/** What the conversations of a run share. */
export interface Listener<Tag> {
  readonly schemas: Schemas;
  /** Whether messages get their `fields`, which takes time. */
  readonly wantsFields?: boolean;
  nextExchange(): number;
  /** Without it, messages get no text, which takes time. */
  heard?(message: Message<Tag>): void;
  /** Gets the bodies of HTTP and gRPC, and all bytes of a connection whose protocol is not understood. */
  readonly content?: (content: Content) => void;
}

/** A longer message is not decoded. */
const LONGEST = 16 * 1024 * 1024;
/** The header of a TLS record: type, version (2 bytes), length (2 bytes). */
const TLS_HEADER = 5;
const TLS_DATA = 23;

/** For each protocol, the pattern of its opening, and that of an incomplete opening. */
const OPENINGS = {
  http2: [/^PRI \* HTTP\/2/, /^PRI \* HTTP\/$/],
  http1: [/^[A-Z-]+ \S+ HTTP\/1\.[01]\r/, /^[A-Z-]{1,20}( [/*h]\S*( [HTP/.01]*)?| )?$/],
  resp: [/^\*\d+\r\n\$/, /^\*\d*\r?\n?$/],
  postgres: [/^\0\0..(\0\cC\0.|\cD\xd2\cV[./0])/s, /^\0(\0.{0,5})?$/s],
  tls: [/^\cV\cC.{3}[{\cA]/s, /^\cV(\cC.{0,3})?$/s],
} as const;
/** An HTTP/2 server sends its settings without waiting for the client. */
const SETTINGS = /^\0(\0(.(\cD.*)?)?)?$/s;
/** MySQL's server speaks first: a packet with the protocol's version, 10, and its own. Then the same, incomplete. */
const GREETING = [/^.\0\0\0\n\d/s, /^.(\0{0,3}|\0{3}\n)$/s] as const;

/** Whether these bytes begin the server's part of a real TLS handshake. Nothing after that can be decoded. */
export function isRealServerHello(bytes: Uint8Array): boolean {
  return (
    bytes[0] === TLS_DATA - 1 && bytes[1] === 3 && bytes[TLS_HEADER] === 2 && bytes[TLS_HEADER + 4] === 3
  );
}

export class Conversation<Tag> {
  readonly #listener: Listener<Tag>;
  readonly #framed: ((side: Side, frame: Buffer) => void) | undefined;
  readonly #unread: Record<Side, Buffer> = { client: Buffer.alloc(0), server: Buffer.alloc(0) };
  readonly #tags: { [side in Side]?: Tag } = {};
  #side: Side = "client";
  #parser: Parser | "none" | undefined;
  #wasUnderstood = false;
  readonly #output: Output;
  /** The conversation inside TLS. */
  #inner: Conversation<Tag> | undefined;

  /** `framed` gets each frame that is read, after the listener has heard the messages that it completes. */
  constructor(listener: Listener<Tag>, framed?: (side: Side, frame: Buffer) => void) {
    this.#listener = listener;
    this.#framed = framed;
    this.#output = { ...this.#messages, content: listener.content };
  }

  /** Whether the rest of the connection is not understood. */
  get isOpaque(): boolean {
    return this.#parser === "none" || this.#inner?.isOpaque === true;
  }

  get isEncrypted(): boolean {
    return this.#inner !== undefined;
  }

  /** Whether the client's frames since its last request, such as those of a handshake, belong to no request. */
  get isBetweenRequests(): boolean {
    const inner = this.#inner;
    if (inner === undefined)
      return typeof this.#parser === "object" && this.#parser.isBetweenRequests === true;
    return inner.#unread.client.length === 0 && (inner.#parser === undefined || inner.isBetweenRequests);
  }

  /** A short message as it is sent on this connection. */
  wrapped(bytes: Buffer): Buffer {
    return this.isEncrypted
      ? Buffer.concat([Buffer.of(TLS_DATA, 3, 3, bytes.length >> 8, bytes.length), bytes])
      : bytes;
  }

  /** What a frame carries of the conversation. */
  unwrapped(frame: Buffer): Buffer {
    return this.isEncrypted ? frame.subarray(frame[0] === TLS_DATA ? TLS_HEADER : frame.length) : frame;
  }

  /** The next bytes from `side`. The messages that they complete get `tag`. */
  push(side: Side, bytes: Buffer, tag: Tag): void {
    const earlier = this.#unread[side];
    this.#unread[side] = earlier.length === 0 ? bytes : Buffer.concat([earlier, bytes]);
    this.#tags[side] = tag;
    try {
      const wasKnown = this.#parser !== undefined;
      this.#read(side);
      if (!wasKnown && side === "client") this.#read("server");
    } catch {
      this.end();
    }
    if (this.#parser === "none" || this.#unread[side].length > LONGEST) this.end();
  }

  get isWithinMessage(): boolean {
    return (
      this.#unread.client.length + this.#unread.server.length > 0 || this.#inner?.isWithinMessage === true
    );
  }

  /** What is left of incomplete messages becomes bytes. */
  end(): void {
    // Incomplete bytes of a known protocol may be half of a login, so they are not shown.
    const isPrivate = typeof this.#parser === "object";
    this.#parser = "none";
    this.#inner?.end();
    for (const side of ["client", "server"] as const) {
      const bytes = this.#unread[side];
      this.#side = side;
      this.#unread[side] = Buffer.alloc(0);
      if (bytes.length === 0) continue;
      if (!this.#wasUnderstood)
        this.#output.content?.({ protocol: "tcp", side, stream: 0, route: "", bytes });
      if (this.#listener.heard)
        this.#say(isPrivate ? `${bytes.length} bytes of a message` : summaryOf(bytes));
    }
  }

  #read(side: Side): void {
    this.#side = side;
    while (this.#unread[side].length > 0) {
      this.#parser ??= this.#recognise();
      const parser = this.#parser;
      this.#wasUnderstood ||= typeof parser === "object";
      const taken = typeof parser === "object" ? parser.read(side, this.#unread[side]) : 0;
      if (taken === 0) return;
      this.#framed?.(side, this.#unread[side].subarray(0, taken));
      this.#unread[side] = this.#unread[side].subarray(taken);
      if (typeof parser === "object" && parser.isOver) this.#parser = undefined;
    }
  }

  /** Returns undefined if more bytes are needed to decide. */
  #recognise(): Parser | "none" | undefined {
    const start = this.#unread.client.toString("latin1", 0, 16_384);
    const answer = this.#unread.server.toString("latin1", 0, 9);
    const name = Object.entries(OPENINGS).find(([, [whole]]) => whole.test(start))?.[0];
    const output = this.#output;
    const { schemas, wantsFields } = this.#listener;
    const ofHttp = (): Output => (wantsFields ? withGateway(output, schemas) : output);
    if (name === "http1") return new Http1Parser(ofHttp());
    if (name === "http2") return new Http2Parser(ofHttp(), this.#listener);
    if (name === "resp") return new RespParser(output);
    if (name === "postgres") return new PostgresParser(output);
    if (name === "tls") return { read: (side, bytes) => this.#unwrap(side, bytes) };
    if (start === "" && GREETING[0].test(answer)) return new MysqlParser(output);
    if (start === "" && GREETING[1].test(answer)) return undefined;
    const mayBegin = start === "" || Object.values(OPENINGS).some(([, part]) => part.test(start));
    return mayBegin && (answer === "" || SETTINGS.test(answer)) ? undefined : "none";
  }

  /** The simulator's TLS has real records around plain text. A Linux client's hello is real, whoever responds. */
  #unwrap(side: Side, bytes: Buffer): number {
    const end = bytes.length < TLS_HEADER ? Infinity : TLS_HEADER + bytes.readUInt16BE(3);
    if (bytes.length < end) return 0;
    if (side === "server" && isRealServerHello(bytes)) {
      this.#wasUnderstood = false;
      throw new Error("encrypted");
    }
    this.#inner ??= new Conversation(this.#listener);
    if (bytes[0] === TLS_DATA)
      this.#inner.push(side, bytes.subarray(TLS_HEADER, end), this.#tags[side] as Tag);
    else this.#say(bytes[0] === TLS_DATA - 1 ? "TLS handshake" : "TLS alert");
    return end;
  }

  readonly #messages: Output = {
    request: ({ protocol, operation, text, isRoutine, stream, source, fields }) => {
      const exchange = this.#listener.nextExchange();
      const request = { protocol, operation: finished(operation), exchange, ...(isRoutine && { isRoutine }) };
      this.#sayMasked(text, {
        decoded: { ...request, role: "request" },
        stream,
        fields,
        ...((this.#framed || protocol === "grpc") && { source }),
      });
      return request;
    },
    response: (to, text, isError, fields) => {
      const request =
        typeof to === "string"
          ? { protocol: to, operation: "", exchange: this.#listener.nextExchange() }
          : to;
      this.#sayMasked(text, {
        decoded: { ...request, role: "response", ...(isError && { isError }) },
        fields,
      });
    },
    note: (text, fields) => this.#sayMasked(text, { fields }),
  };

  #sayMasked(text: string, details: Omit<Message<Tag>, "tag" | "what">): void {
    if (this.#listener.heard === undefined) return;
    const { what, ...more } = messageText(text);
    this.#say(what, { ...more, ...details });
  }

  #say(what: string, details: Omit<Message<Tag>, "tag" | "what"> = {}): void {
    this.#listener.heard?.({ tag: this.#tags[this.#side] as Tag, what, ...details });
  }
}
