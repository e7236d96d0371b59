/** HTTP/1.1 (RFC 9112), and the text of any version's messages. */

import { LOOKED_AT, textOf, unlessSecret } from "../../core/cluster/traffic/text.ts";
import type { Field } from "../http2/hpack.ts";
import type { Output, Parser, Request, RequestDetails, Side } from "./parser.ts";

/** Headers that nearly every message has. */
const USUAL =
  /^(:.*|host|connection|keep-alive|date|te|user-agent|vary|accept.*|sec-fetch-.*|content-(length|type)|transfer-encoding|x-powered-by)$/;

/** The beginning of a body, and its length. */
export class Body {
  #start = Buffer.alloc(0);
  #length = 0;

  add(bytes: Buffer): void {
    if (this.#length < LOOKED_AT) this.#start = Buffer.concat([this.#start, bytes.subarray(0, LOOKED_AT)]);
    this.#length += bytes.length;
  }

  get text(): string {
    return textOf(this.#start, this.#length);
  }
}

/** The head, the body, and the unusual headers in brackets. */
export function httpText(head: string, body: Body, headers: readonly Field[]): string {
  const unusual = headers
    .filter(([name]) => !USUAL.test(name))
    .map(([name, value]) => `[${name}: ${unlessSecret(name, value)}]`);
  return [head, body.text, ...unusual].join(" ");
}

export function httpRequest(method: string, target: string, text: string): RequestDetails {
  const path = target.replace(/\?.*/, "").replace(/\/(?!v\d+(\/|$))[^/]*\d[^/]*/g, "/*");
  return { protocol: "http", operation: `${method} ${path}`, text };
}

export function headerOf(headers: readonly Field[], name: string): string | undefined {
  return headers.find((header) => header[0] === name)?.[1];
}

export function isCompressed(headers: readonly Field[]): boolean {
  return (headerOf(headers, "content-encoding") ?? "identity") !== "identity";
}

interface Message {
  /** Method and target, or status and reason. */
  readonly start: readonly string[];
  readonly headers: readonly Field[];
  body: Body;
  readonly isChunked: boolean;
  /** The bytes left of the body or of the current chunk; infinite for a body that ends with the connection. */
  left: number;
  isAtTrailers: boolean;
}

export class Http1Parser implements Parser {
  isOver = false;
  readonly #output: Output;
  readonly #open: { [side in Side]?: Message | undefined } = {};
  readonly #unanswered: Request[] = [];
  /** How many messages each side has completed. */
  readonly #counts = { client: 0, server: 0 };
  /** The targets of the requests that have no complete response. */
  readonly #routes: string[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  read(side: Side, bytes: Buffer): number {
    const message = this.#open[side];
    if (message === undefined) return this.#head(side, bytes);
    if (message.left > 0) {
      const part = bytes.subarray(0, Math.min(bytes.length, message.left));
      message.body.add(part);
      this.#output.content?.({
        protocol: "http",
        side,
        stream: this.#counts[side],
        route: (side === "client" ? message.start[1] : this.#routes[0]) ?? "",
        bytes: part,
        isError: side === "server" && Number(message.start[0]) >= 400,
        isCompressed: isCompressed(message.headers),
        headers: message.headers,
      });
      message.left -= part.length;
      if (message.left === 0 && !message.isChunked) this.#end(side, message);
      else if (side === "server" && isEndless(message)) this.#respond(message);
      return part.length;
    }
    const end = bytes.indexOf("\r\n");
    if (end < 0) return 0;
    if (end === 0 && message.isAtTrailers) this.#end(side, message);
    else if (end > 0 && !message.isAtTrailers) {
      message.left = lengthOf(Number.parseInt(bytes.toString("latin1", 0, end), 16));
      message.isAtTrailers = message.left === 0;
    }
    return end + 2;
  }

  #head(side: Side, bytes: Buffer): number {
    const end = bytes.indexOf("\r\n\r\n");
    if (end < 0) return 0;
    const [first = "", ...lines] = bytes.toString("latin1", 0, end).split("\r\n");
    const form = side === "client" ? /^([A-Z-]+) (\S+) HTTP\/1\.[01]$/ : /^HTTP\/1\.[01] (\d{3}) ?(.*)$/;
    const start = form.exec(first)?.slice(1);
    if (start === undefined) throw new Error("no start line");
    const headers = lines.map((line): Field => {
      const colon = line.indexOf(":");
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    });
    const isEmpty =
      side === "server" &&
      (/^(1..|204|304)$/.test(start[0] as string) || this.#unanswered[0]?.operation.startsWith("HEAD "));
    const isChunked = !isEmpty && /chunked/i.test(headerOf(headers, "transfer-encoding") ?? "");
    const length = Number(headerOf(headers, "content-length") ?? (side === "client" ? 0 : Infinity));
    const left = isEmpty || isChunked ? 0 : lengthOf(length);
    const message = { start, headers, body: new Body(), isChunked, left, isAtTrailers: false };
    this.#open[side] = message;
    if (side === "client") this.#routes.push(start[1] as string);
    if (left === 0 && !isChunked) this.#end(side, message);
    else if (side === "server" && isEndless(message)) this.#respond(message);
    return end + 4;
  }

  #end(side: Side, message: Message): void {
    const { start, body, headers } = message;
    const [first = "", second = ""] = start;
    this.#open[side] = undefined;
    if (side === "client") {
      const text = httpText(`${first} ${second}`, body, headers);
      this.#unanswered.push(this.#output.request(httpRequest(first, second, text)));
      this.#counts.client++;
    } else if (first === "101" || !first.startsWith("1")) {
      this.#respond(message);
      this.#unanswered.shift();
      this.#routes.shift();
      this.#counts.server++;
      this.isOver = first === "101";
    }
  }

  #respond(message: Message): void {
    const { start, body, headers } = message;
    const text = httpText(start.join(" "), body, headers);
    this.#output.response(this.#unanswered[0] ?? "http", text, Number(start[0]) >= 400);
    message.body = new Body();
  }
}

/** Such a response is shown piece by piece, since its end may never come. */
function isEndless({ headers, left }: Message): boolean {
  return left === Infinity || headerOf(headers, "content-type")?.startsWith("text/event-stream") === true;
}

function lengthOf(number: number): number {
  if (!(number >= 0)) throw new Error("no length");
  return number;
}
