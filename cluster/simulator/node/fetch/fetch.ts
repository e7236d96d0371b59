/**
 * `fetch`. Most of its cost lies in the standard's objects and web streams, so a simple request goes straight to
 * undici's pool, which still makes the connections, bytes, timeouts and errors. Unless its response is simple too,
 * undici's `fetch` takes over: it is called with a dispatcher that tells it what has happened so far.
 */
import events from "node:events";
import type { EventLoop } from "../event-loop.ts";
import { noteFetch } from "../stalls/requests.ts";
import { dispatchOptions, type SimpleRequest, simpleRequest } from "./request.ts";
import { bufferedResponse, type Head } from "./response.ts";
import { type Dispatcher, type Handler, type Parts, type Undici, undiciOf } from "./undici.ts";

/** The statuses that `fetch` acts on. */
const SPECIAL = [301, 302, 303, 307, 308, 401, 407, 421];
const settled = Promise.resolve();

export function fetchOn(loop: EventLoop, args: readonly unknown[]): unknown {
  const { exports, parts, agent } = undiciOf(loop);
  noteFetch(loop, args[0]);
  if (agent === undefined || parts?.getGlobalDispatcher() !== agent || parts.getGlobalOrigin() !== undefined)
    return exports.fetch(...args);
  const request = simpleRequest(args[0], args[1]);
  if (request === undefined || parts.requestBadPort({ urlList: [request.url] }) === "blocked")
    return exports.fetch(...args);
  const { globals } = loop;
  return new globals.Promise((resolve, reject) => {
    const exchange = new Exchange(request, { exports, parts, agent, globals, resolve, reject });
    agent.dispatch(dispatchOptions(request), exchange);
  }).catch(withCallers);
}

/** Gives an error the stack of the functions that await it, as undici does. */
function withCallers(error: unknown): never {
  if (typeof error === "object" && error !== null) Error.captureStackTrace(error, withCallers);
  throw error;
}

/** One call of `fetch`. */
interface Call {
  readonly exports: Undici["exports"];
  readonly parts: Parts;
  readonly agent: Dispatcher;
  readonly globals: typeof globalThis;
  resolve(response: unknown): void;
  reject(error: unknown): void;
}

/** One request and its response. */
class Exchange implements Handler {
  readonly #request: SimpleRequest;
  readonly #call: Call;
  readonly #listener: Disposable | undefined;
  #abort: ((reason: unknown) => void) | undefined;
  #head: Parameters<Handler["onHeaders"]> | undefined;
  readonly #chunks: Buffer[] = [];
  #end: "complete" | { readonly error: unknown } | undefined;
  /** The handler of undici's `fetch`, once it has taken over. */
  #successor: Handler | undefined;

  constructor(request: SimpleRequest, call: Call) {
    const { signal } = request;
    this.#request = request;
    this.#call = call;
    this.#listener =
      signal &&
      events.addAbortListener(signal, () => {
        call.reject(signal.reason);
        this.#abort?.(signal.reason);
      });
  }

  onConnect(abort: (reason: unknown) => void): void {
    const { signal } = this.#request;
    if (signal?.aborted) abort(new DOMException("The operation was aborted.", "AbortError"));
    else this.#abort = abort;
  }

  onHeaders(...head: Parameters<Handler["onHeaders"]>): boolean {
    if (head[0] < 200) return true;
    this.#head = head;
    // By then the parser has read all that came with the headers.
    void settled.then(() => this.#respond(head));
    return true;
  }

  onData(chunk: Buffer): boolean | undefined {
    if (this.#successor !== undefined) return this.#successor.onData(chunk);
    this.#chunks.push(chunk);
    return true;
  }

  onComplete(): void {
    this.#end = "complete";
    this.#successor?.onComplete();
  }

  onError(error: unknown): void {
    this.#end = { error };
    this.#successor?.onError(error);
    if (this.#head !== undefined || this.#request.signal?.aborted) return;
    this.#listener?.[Symbol.dispose]();
    this.#call.reject(new this.#call.globals.TypeError("fetch failed", { cause: error }));
  }

  #respond([status, raw, , statusText]: Parameters<Handler["onHeaders"]>): void {
    const { exports, parts, agent, resolve } = this.#call;
    if (this.#request.signal?.aborted) return;
    this.#listener?.[Symbol.dispose]();
    const headers = this.#end === "complete" && !SPECIAL.includes(status) ? decode(raw) : undefined;
    if (headers?.every(([name]) => name !== "content-encoding")) {
      resolve(bufferedResponse(parts, this.#request, { status, statusText, headers }, this.#chunks));
      return;
    }
    const { url, ...init } = this.#request;
    const dispatcher: Dispatcher = {
      // Later requests are those of redirects.
      dispatch: (options, handler) =>
        this.#successor === undefined ? this.#handOver(handler) : agent.dispatch(options, handler),
    };
    resolve(exports.fetch(url, { ...init, dispatcher }));
  }

  #handOver(successor: Handler): true {
    this.#successor = successor;
    successor.onConnect((reason) => this.#abort?.(reason));
    if (this.#head !== undefined) successor.onHeaders(...this.#head);
    for (const chunk of this.#chunks.splice(0)) successor.onData(chunk);
    if (this.#end === "complete") successor.onComplete();
    else if (this.#end !== undefined) successor.onError(this.#end.error);
    return true;
  }
}

function decode(raw: readonly Buffer[]): Head["headers"] {
  const headers: [string, string][] = [];
  for (let i = 0; i < raw.length; i += 2)
    headers.push([
      (raw[i] as Buffer).toString("latin1").toLowerCase(),
      (raw[i + 1] as Buffer).toString("latin1"),
    ]);
  return headers;
}
