/** One HTTP request and its response, over HTTP/1 or HTTP/2. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { ErrorCode } from "../../../protocols/http2/frames.ts";
import { encodeFields, type Field } from "../../../protocols/http2/hpack.ts";
import type { Stream } from "./http2/stream.ts";

export interface Exchange {
  readonly method: string;
  readonly url: URL;
  /** The first value of a header, by its lower-case name. */
  header(name: string): string | undefined;
  /** Must be called in the turn in which the request arrived. */
  listen(listeners: ExchangeListeners): void;
  /** Sends the response's headers. */
  begin(status: number, contentType: string): void;
  write(text: string): void;
  end(text: string): void;
  /** Stops reading the request. */
  abort(): void;
  /** Writes that have not left yet, roughly. */
  readonly buffered: number;
}

interface ExchangeListeners {
  data(bytes: Buffer): void;
  end(): void;
  /** Nothing is buffered any more. */
  drain(): void;
  /** The response is complete, or the client is gone. */
  closed(): void;
}

export function http1Exchange(request: IncomingMessage, response: ServerResponse): Exchange {
  request.on("error", () => {});
  response.on("error", () => {});
  return {
    method: request.method ?? "",
    url: urlOf(request.url ?? "/"),
    header: (name) => request.headersDistinct[name]?.[0],
    listen({ data, end, drain, closed }) {
      request.on("data", data).on("end", end);
      response.on("drain", drain).on("close", closed);
    },
    begin: (status, contentType) => void response.writeHead(status, { "content-type": contentType }),
    write: (text) => void response.write(text),
    end: (text) => void response.end(text),
    abort: () => void request.destroy(),
    get buffered() {
      return response.writableLength / 1024;
    },
  };
}

export function http2Exchange(stream: Stream, fields: readonly Field[]): Exchange {
  const header = (name: string) => fields.find((field) => field[0] === name)?.[1];
  const method = header(":method") ?? "";
  const write = (text: string): void => {
    if (text !== "" && method !== "HEAD") stream.sendData(Buffer.from(text));
  };
  return {
    method,
    url: urlOf(header(":path") ?? "/"),
    header,
    listen({ data, end, drain, closed }) {
      stream.onData = data;
      stream.onEnd = end;
      stream.onDrain = drain;
      stream.onClosed = closed;
    },
    begin(status, contentType) {
      const head: Field[] = [
        [":status", String(status)],
        ["content-type", contentType],
      ];
      stream.sendFields(encodeFields(head), false);
    },
    write,
    end(text) {
      write(text);
      stream.end();
    },
    abort: () => stream.reset(ErrorCode.none),
    get buffered() {
      return stream.queued;
    },
  };
}

/** A whole response. */
export function respond(exchange: Exchange, status: number, contentType: string, text: string): void {
  exchange.begin(status, contentType);
  exchange.end(text);
}

/** A target that is no URL, such as "//", is the root, where nothing is served. */
function urlOf(target: string): URL {
  const base = "http://localhost";
  return new URL(URL.canParse(target, base) ? target : "/", base);
}
