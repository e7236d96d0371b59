/** A `Response` whose body has arrived whole. It gets a stream only if the program asks for one. */
import { wrap } from "../current.ts";
import type { SimpleRequest } from "./request.ts";

/** The state behind a `Response`, as in the Fetch standard. */
interface InnerResponse {
  readonly headersList: { append(name: string, value: string, isLowerCase: true): void };
  body: BufferedBody | null;
}

export interface ResponseParts {
  readonly Response: typeof Response;
  makeResponse(init: object): InnerResponse;
  fromInnerResponse(inner: InnerResponse, guard: "immutable"): Response;
}

export interface Head {
  readonly status: number;
  readonly statusText: string;
  /** With names in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
}

export const WITHOUT_BODY = [204, 205, 304];
/** The first byte of a byte order mark. */
const MARK = 0xef;
const bodies = new WeakMap<object, BufferedBody>();

export function bufferedResponse(
  parts: ResponseParts,
  { url, signal }: SimpleRequest,
  { status, statusText, headers }: Head,
  chunks: readonly Buffer[],
): Response {
  const inner = parts.makeResponse({ type: "basic", status, statusText, urlList: [url], body: null });
  for (const [name, value] of headers) inner.headersList.append(name, value, true);
  const response = parts.fromInnerResponse(inner, "immutable");
  if (WITHOUT_BODY.includes(status)) return response;
  inner.body = new BufferedBody(inner, chunks, signal);
  bodies.set(response, inner.body);
  return response;
}

/** Makes `text` and `json` of one instance of undici read such bodies without a stream. */
export function readBufferedBodies(parts: ResponseParts, globals: typeof globalThis): void {
  const parsers = { text: String, json: globals.JSON.parse };
  for (const [name, parse] of Object.entries(parsers))
    wrap(
      parts.Response.prototype,
      name,
      (real) =>
        function () {
          const body = bodies.get(this);
          const text = body?.takeText();
          if (text === undefined) return real.call(this);
          return globals.Promise.resolve().then(() => {
            body?.signal?.throwIfAborted();
            return parse(text);
          });
        },
    );
}

class BufferedBody {
  readonly source = null;
  readonly length = null;
  readonly signal: AbortSignal | undefined;
  readonly #inner: InnerResponse;
  readonly #chunks: readonly Buffer[];
  #stream: ReadableStream | undefined;
  #isTaken = false;

  constructor(inner: InnerResponse, chunks: readonly Buffer[], signal: AbortSignal | undefined) {
    this.#inner = inner;
    this.#chunks = chunks;
    this.signal = signal;
  }

  get stream(): ReadableStream {
    this.#stream ??= this.#open();
    return this.#stream;
  }

  /** `clone` leaves one branch of a tee here. */
  set stream(stream: ReadableStream) {
    this.#stream = stream;
  }

  /** Undefined if the body has to be read through its stream. */
  takeText(): string | undefined {
    if (this.#stream !== undefined || this.#isTaken || this.signal?.aborted) return undefined;
    const bytes = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    if (bytes[0] === MARK) return undefined;
    this.#isTaken = true;
    return bytes.toString();
  }

  #open(): ReadableStream {
    const { signal } = this;
    let bytes = this.#isTaken ? undefined : new Uint8Array(Buffer.concat(this.#chunks));
    const stream = new ReadableStream({
      type: "bytes",
      start: (controller) => {
        const abort = (): void => {
          Object.assign(this.#inner, { aborted: true });
          controller.error(signal?.reason);
        };
        if (this.#isTaken) controller.close();
        else if (signal?.aborted) abort();
        else signal?.addEventListener("abort", abort, { once: true });
      },
      pull(controller) {
        if (bytes?.length) controller.enqueue(bytes);
        else {
          controller.close();
          controller.byobRequest?.respond(0);
        }
        bytes = undefined;
      },
    });
    // A stream that has been read is locked and disturbed.
    if (this.#isTaken) void stream.getReader().read();
    return stream;
  }
}
