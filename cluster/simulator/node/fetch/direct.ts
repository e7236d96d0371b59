/**
 * Sends the plain requests of a store's clients straight on the simulator's sockets. Most of a script's requests are
 * the runner's own polls, and `node:http` would cost as much as their server. That still gets the same bytes.
 */
import { type IncomingHttpHeaders, IncomingMessage } from "node:http";
import { createRequire } from "node:module";
import { isIPv4 } from "node:net";
import type {
  ExchangeEvents,
  OutgoingRequest,
  Transport,
} from "../../../../core/cluster/traffic/transport.ts";
import type { Nanos } from "../../../../core/history/op.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { StreamSocket } from "../../network/socket.ts";
import { current } from "../current.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import { READ_SIZE } from "../patches/reads.ts";

const { HTTPParser } = createRequire(process.execPath)("node:_http_common");
const addHeader: (name: unknown, value: unknown, headers: object) => void = Reflect.get(
  IncomingMessage.prototype,
  "_addHeaderLine",
).bind({});
/** The characters of a body that surely fits into the buffers of a new socket. */
const LONGEST_BODY = 16_384;
/** A connection is not used again this close to the time at which its server closes it. */
const CLOSING_MARGIN: Nanos = SECOND;

type Pool = Map<string, Connection>;

/** By host and port, the one connection that may be used again. */
const newPool = (): Pool => new Map();

/** With `reusesForReads`, a GET may use an earlier connection. A write has its own, whose refusal proves that it failed. */
export function directTransport(reusesForReads: boolean): Transport {
  return (request, events) => {
    const { loop } = current;
    const isPooled = reusesForReads && request.method === "GET";
    const bytes = bytesOf(request, isPooled);
    if (bytes === undefined || !loop?.alive) return undefined;
    const pool = isPooled ? loop.local(newPool) : undefined;
    let connection = pool?.get(request.url.host);
    pool?.delete(request.url.host);
    if (!connection?.isUsable) {
      connection?.release();
      connection = new Connection(loop, request.url, pool);
    }
    return connection.send(bytes, events);
  };
}

/** The bytes that `node:http` would send. Undefined unless the request is a bare GET, or has a small text. */
function bytesOf({ method, url, headers, content }: OutgoingRequest, staysOpen: boolean): Buffer | undefined {
  if (url.protocol !== "http:" || url.username + url.password !== "" || !isIPv4(url.hostname))
    return undefined;
  const first = `${method} ${url.pathname}${url.search} HTTP/1.1\r\n`;
  const usual = `Host: ${url.host}\r\nConnection: ${staysOpen ? "keep-alive" : "close"}\r\n`;
  const own = Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join("");
  if (method === "GET" && content === undefined && own === "") return Buffer.from(`${first}${usual}\r\n`);
  const isSmallText = typeof content === "string" && content !== "" && content.length <= LONGEST_BODY;
  if (!isSmallText || !/^(PUT|POST|PATCH)$/.test(method) || !/^content-type: [ -~]+\r\n$/.test(own))
    return undefined;
  return Buffer.from(`${first}${own}${usual}Content-Length: ${Buffer.byteLength(content)}\r\n\r\n${content}`);
}

interface Head {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly staysOpen: boolean;
}

class Connection implements Handle {
  readonly #loop: EventLoop;
  readonly #url: URL;
  readonly #pool: Pool | undefined;
  readonly #socket: StreamSocket;
  readonly #parser = new HTTPParser();
  #events: ExchangeEvents | undefined;
  #usableUntil: Nanos = 0;
  /** The head of the response, once all of that has arrived. */
  #complete: Head | undefined;

  constructor(loop: EventLoop, url: URL, pool: Pool | undefined) {
    this.#loop = loop;
    this.#url = url;
    this.#pool = pool;
    this.#socket = new StreamSocket(loop);
    loop.handles.add(this);
    const parser = this.#parser;
    let head: Head | undefined;
    // Many headers come in parts, and so do trailers.
    let parts: string[] = [];
    parser.initialize(HTTPParser.RESPONSE, {});
    parser[HTTPParser.kOnHeaders] = (raw: string[]) => parts.push(...raw);
    parser[HTTPParser.kOnHeadersComplete] = (...fields: unknown[]) => {
      const [raw, headers] = [(fields[2] as string[] | undefined) ?? parts, {}];
      for (let i = 0; i < raw.length; i += 2) addHeader(raw[i], raw[i + 1], headers);
      head = { status: fields[5] as number, headers, staysOpen: fields[8] as boolean };
      return 0;
    };
    parser[HTTPParser.kOnBody] = (chunk: Buffer) => this.#events?.data(chunk);
    parser[HTTPParser.kOnMessageComplete] = () => {
      parts = [];
      if (head !== undefined && head.status >= 200) this.#complete ??= head;
    };
  }

  /** Unlike a real pool, this one sees whether the other end is still there. */
  get isUsable(): boolean {
    return this.#socket.isIntact && this.#loop.now < this.#usableUntil;
  }

  /** Returns what breaks the exchange off. */
  send(bytes: Buffer, events: ExchangeEvents): () => void {
    const [loop, socket] = [this.#loop, this.#socket];
    const write = loop.bound((code?: string): void => {
      if (code !== undefined || socket.isClosed) return void this.#fail(code);
      events.connected();
      if (socket.end !== undefined) loop.surroundings.recorder?.wrote(socket.end, bytes.length);
      const taken = socket.write(bytes);
      if (typeof taken === "string") this.#fail(taken);
    });
    this.#events = events;
    if (socket.events === undefined) {
      socket.events = {
        connected: (code) => loop.run(() => write(code)),
        arrived: () => loop.run(() => this.#read()),
        drained() {},
      };
      const code = socket.connect(this.#url.hostname, Number(this.#url.port || 80));
      if (code !== undefined) loop.soon("pending", () => this.#fail(code));
    } else loop.soon("pending", () => write());
    return () => this.#events === events && this.release();
  }

  holds(): boolean {
    return false;
  }

  release(): void {
    this.#events = undefined;
    if (!this.#loop.handles.delete(this)) return;
    this.#socket.close(false);
    this.#loop.surroundings.scheduler.later(() => this.#parser.close());
  }

  #read(): void {
    while (this.#socket.isReadable) {
      const item = this.#socket.read(READ_SIZE);
      if (this.#events === undefined) return void this.release();
      if (item === "FIN") this.#parser.finish();
      const code =
        item === "FIN" ? "ECONNRESET" : typeof item === "string" ? item : this.#parser.execute(item).code;
      if (this.#complete !== undefined) this.#respond(this.#complete);
      else if (code !== undefined) this.#fail(code);
    }
  }

  /** A server that names no limit for idle connections may be one that serves them one at a time. */
  #respond({ status, headers, staysOpen }: Head): void {
    const events = this.#events;
    const seconds = Number(/timeout=(\d+)/.exec(String(headers["keep-alive"]))?.[1] ?? 0);
    this.#events = this.#complete = undefined;
    this.#usableUntil = this.#loop.now + seconds * SECOND - CLOSING_MARGIN;
    if (staysOpen && this.isUsable && this.#pool?.has(this.#url.host) === false)
      this.#pool.set(this.#url.host, this);
    else this.release();
    events?.responded(status, headers);
  }

  #fail(code = "ECONNRESET"): void {
    const events = this.#events;
    this.release();
    events?.failed(new Error(code));
  }
}
