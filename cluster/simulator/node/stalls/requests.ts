/**
 * Tells a connection which code has made its HTTP request. `http` and `fetch` write a request when a connection is free,
 * and the program's functions have left the stack by then.
 */
import { subscribe } from "node:diagnostics_channel";
import http from "node:http";
import { intercept } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { tcpHandleOf } from "../patches/tcp.ts";
import type { Asker } from "./askers.ts";
import type { ConnectionPoints } from "./connection.ts";

/** What undici publishes about a request. */
interface Published {
  readonly request: { readonly origin: unknown; readonly path: string };
  readonly socket: unknown;
}

const askers = new WeakMap<object, Asker>();

export function patchRequests(): void {
  intercept(http.Agent.prototype, "addRequest", function (loop, args, real) {
    const asker = loop.stalls?.asker();
    if (asker !== undefined) askers.set(args[0] as object, asker);
    return real.apply(this, args);
  });
  intercept(http.ClientRequest.prototype, "onSocket", function (loop, args, real) {
    pointsOf(args[0])?.requested(askers.get(this) ?? loop.stalls?.asker());
    return real.apply(this, args);
  });
}

/** The `socket` of a TLS handle is the connection under it, and that of a TCP handle is its own. */
function pointsOf(socket: unknown): ConnectionPoints | undefined {
  return tcpHandleOf(Object(Object(socket)._handle).socket)?.points;
}

/** The program calls `fetch` with this first argument. */
export function noteFetch(loop: EventLoop, input: unknown): void {
  const asker = loop.stalls?.asker();
  if (asker === undefined) return;
  const text: unknown = typeof input === "string" ? input : (Object(input).href ?? Object(input).url);
  if (typeof text !== "string" || !URL.canParse(text)) return;
  const { origin, pathname, search } = new URL(text);
  loop.local(fetchesOf).set(origin + pathname + search, asker);
}

/** By URL, the calls of `fetch` that undici has not yet made a request of. */
function fetchesOf(loop: EventLoop): Map<string, Asker> {
  const fetches = new Map<string, Asker>();
  subscribe("undici:request:create", (message) => {
    const { request } = message as Published;
    const url = String(request.origin) + request.path;
    const asker = fetches.get(url) ?? loop.stalls?.asker();
    fetches.delete(url);
    if (asker !== undefined) askers.set(request, asker);
  });
  subscribe("undici:client:sendHeaders", (message) => {
    const { request, socket } = message as Published;
    pointsOf(socket)?.requested(askers.get(request));
  });
  return fetches;
}
