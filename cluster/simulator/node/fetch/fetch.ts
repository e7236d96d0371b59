/**
 * `fetch`. Most of its cost lies in the standard's objects and web streams, so a simple request goes straight to
 * undici's pool, which still makes the connections, bytes, timeouts and errors. Unless its response is simple too,
 * undici's `fetch` takes over: it is called with a dispatcher that tells it what has happened so far.
 */
import events from "node:events";
import type { EventLoop } from "../event-loop.ts";
import { noteFetch } from "../stalls/requests.ts";
import { dispatchOptions, type SimpleRequest, simpleRequest } from "./request.ts";
import { bufferedResponse, type Head, WITHOUT_BODY } from "./response.ts";
import {
  type Controller,
  type Dispatcher,
  type Handler,
  type Parts,
  type Undici,
  undiciOf,
} from "./undici.ts";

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
  #controller: Controller | undefined;
  #head: Parameters<Handler["onResponseStart"]> | undefined;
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
        this.#controller?.abort(signal.reason);
      });
  }

  onRequestStart(controller: Controller): void {
    const { signal } = this.#request;
    if (signal?.aborted) controller.abort(new DOMException("The operation was aborted.", "AbortError"));
    else this.#controller = controller;
  }

  onResponseStart(...head: Parameters<Handler["onResponseStart"]>): void {
    if (head[1] < 200) return;
    this.#head = head;
    // By then the parser has read all that came with the headers.
    void settled.then(() => this.#respond(head));
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    if (this.#successor === undefined) this.#chunks.push(chunk);
    else this.#successor.onResponseData(controller, chunk);
  }

  onResponseEnd(controller: Controller): void {
    this.#end = "complete";
    this.#successor?.onResponseEnd(controller);
  }

  onResponseError(controller: Controller, error: unknown): void {
    this.#end = { error };
    this.#successor?.onResponseError(controller, error);
    if (this.#head !== undefined || this.#request.signal?.aborted) return;
    this.#listener?.[Symbol.dispose]();
    this.#call.reject(new this.#call.globals.TypeError("fetch failed", { cause: error }));
  }

  #respond(head: Parameters<Handler["onResponseStart"]>): void {
    const [{ rawHeaders }, status, , statusText] = head;
    const { exports, parts, agent, resolve } = this.#call;
    if (this.#request.signal?.aborted) return;
    this.#listener?.[Symbol.dispose]();
    const isForbidden = WITHOUT_BODY.includes(status) && this.#chunks.length > 0;
    const isPlain = this.#end === "complete" && !SPECIAL.includes(status) && !isForbidden;
    const headers = isPlain ? decode(rawHeaders) : undefined;
    if (headers?.every(([name]) => name !== "content-encoding")) {
      resolve(bufferedResponse(parts, this.#request, { status, statusText, headers }, this.#chunks));
      return;
    }
    const { url, ...init } = this.#request;
    const dispatcher: Dispatcher = {
      // Later requests are those of redirects.
      dispatch: (options, handler) =>
        this.#successor === undefined ? this.#handOver(handler, head) : agent.dispatch(options, handler),
    };
    resolve(exports.fetch(url, { ...init, dispatcher }));
  }

  #handOver(successor: Handler, head: Parameters<Handler["onResponseStart"]>): true {
    const [controller] = head;
    this.#successor = successor;
    successor.onRequestStart(controller);
    successor.onResponseStart(...head);
    for (const chunk of this.#chunks.splice(0)) successor.onResponseData(controller, chunk);
    if (this.#end === "complete") successor.onResponseEnd(controller);
    else if (this.#end !== undefined) successor.onResponseError(controller, this.#end.error);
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
