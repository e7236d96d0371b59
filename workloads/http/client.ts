/**
 * HTTP for clients. Each request has a connection of its own and is sent once: a pooled connection may have died
 * unnoticed, and only a connection that never opened proves that a request had no effect.
 */
import { isIPv6 } from "node:net";
import type { ContextWithGuests } from "../../core/cluster/child.ts";
import { type Endpoint, httpOptionsOf, tlsAt, tlsOf } from "../../core/cluster/endpoint.ts";
import type { ExchangeEvents, OutgoingRequest } from "../../core/cluster/traffic/transport.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { overLimit, REPLY_BYTES } from "../reply-limits.ts";
import { bodyOf, encoded } from "./bodies.ts";
import { Credentials, OWN_SERVICE, withCookies } from "./credentials.ts";
import { dataOf } from "./graphql.ts";
import { sendByNode } from "./node-transport.ts";
import { type Http, HttpError, type HttpOptions, type HttpResponse, merged, resultOf } from "./protocol.ts";
import { type Peers, redirectOf } from "./redirects.ts";
import { withSecureContext } from "./tls.ts";

export type HttpTarget = Pick<ClientContext, "address" | "timeout" | "runtime" | "network" | "endpoint"> & {
  readonly port?: number | undefined;
};

/**
 * Makes an {@link Http} client for the context's node, for use in `ready`, `setup` and `leads`. Clients and operations
 * already have one in their context.
 *
 * @example
 * defineSystem({ name: "api", ports: [8080], ready: (node) => httpClient(node).get("/health") });
 */
export function httpClient(context: HttpTarget, defaults: HttpOptions = {}): Http {
  return new HttpSession(context).client(defaults);
}

/** Follows the requests of one operation, to know whether a refusal of the last one proves that nothing was written. */
class OperationRequests {
  #started = 0;
  #pending = 0;
  /** The requests that may have changed something, those under way included. */
  #writes = 0;
  #isOpaque = false;

  get mayHaveWritten(): boolean {
    return this.#writes > 0 || this.#isOpaque;
  }

  /** An operation that waits with no request under way waits for something else, such as `fetch` or a driver. */
  watchForWait(): void {
    // A tick that a microtask queues runs when no microtask is left.
    void Promise.resolve().then(() =>
      process.nextTick(() => {
        this.#isOpaque ||= this.#pending === 0;
      }),
    );
  }

  async follow<Result>(method: string, send: () => Promise<Result>): Promise<Result> {
    const writes = method !== "GET" && method !== "HEAD";
    this.#started++;
    this.#pending++;
    if (writes) this.#writes++;
    try {
      return await send();
    } catch (error) {
      if (writes && error instanceof HttpError && error.definite) this.#writes--;
      // Some services write on a GET.
      if (!writes && this.#started > 1) this.#isOpaque = true;
      throw error;
    } finally {
      this.#pending--;
      this.watchForWait();
    }
  }
}

/** A request, as "POST /orders", with its body and its response. */
export interface Exchange {
  readonly request: string;
  readonly sent: unknown;
  readonly response: HttpResponse;
  /** Whether it went to the client's own service. */
  readonly isOwn: boolean;
}

/** Who sends the requests. */
export interface Sender {
  readonly credentials: Credentials;
  readonly maxReplyBytes?: number;
  observe?(exchange: Exchange): void;
}

/** The requests of one client. */
export class HttpSession {
  readonly #target: HttpTarget & Peers;
  /** What fails each request that is in progress. */
  readonly #open = new Set<(error: Error) => void>();
  #operation = new OperationRequests();
  readonly #sender: Sender;
  /** Whether the last operation was sent on to another node. */
  #isRedirected = false;
  /** Why a response was too large to read. It ends the run even if the caller has caught it. */
  refusal: UsageError | undefined;

  constructor(target: HttpTarget, sender: Sender = { credentials: new Credentials() }) {
    this.#sender = sender;
    this.#target = target;
  }

  client(defaults: HttpOptions = {}): Http {
    const send = async <Result>(
      method: string,
      path: string,
      body: unknown,
      own: HttpOptions | undefined,
      read: (response: HttpResponse, options: HttpOptions) => unknown,
      follows = false,
    ): Promise<Result> => {
      const options = merged(defaults, own);
      const url = this.#urlOf(path, options, own?.query);
      // The login is for the endpoint alone.
      const endpoint = path.startsWith("/") ? this.#target.endpoint : undefined;
      const { credentials, observe } = this.#sender;
      const isOwn = path.startsWith("/") || url.host === `${this.#target.address}:${this.#target.port}`;
      const host = isOwn ? OWN_SERVICE : url.hostname;
      const now = () => this.#target.runtime.clock.monotonic();
      const whole = withCookies(
        merged({ headers: credentials.headersFor(host, url.pathname, now) }, options),
        own?.otherCookies,
      );
      return this.#operation.follow(method, async () => {
        let response = await this.#exchange(method, url, body, whole, endpoint);
        const visited = [this.#target.node];
        while (follows && isOwn && endpoint === undefined) {
          const next = redirectOf(response, options, this.#target, visited);
          if (next === undefined) break;
          visited.push(next.node);
          this.#isRedirected = true;
          this.#target.servedBy?.(next.node);
          response = await this.#exchange(method, next.url, body, whole, undefined);
        }
        credentials.keep(host, url.pathname, response, now);
        observe?.({ request: `${method} ${path}`, sent: body, response, isOwn });
        return read(response, options) as Result;
      });
    };
    const call = <Result>(method: string, path: string, body: unknown, own?: HttpOptions) =>
      send<Result>(
        method,
        path,
        body,
        own,
        (response, options) => resultOf(`${method} ${path}`, response, options),
        true,
      );
    return {
      get: (path, options) => call("GET", path, undefined, options),
      delete: (path, options) => call("DELETE", path, undefined, options),
      post: (path, body, options) => call("POST", path, body, options),
      put: (path, body, options) => call("PUT", path, body, options),
      patch: (path, body, options) => call("PATCH", path, body, options),
      graphql: (query, variables, { path = "/graphql", headers = {}, port, maxReplyBytes, ...byCode } = {}) =>
        send("POST", path, { query, variables }, { headers, port, maxReplyBytes }, (response, byStatus) =>
          dataOf(`POST ${path}`, query, response, byCode, byStatus),
        ),
      request: (method, path, body, options) =>
        send(method.toUpperCase(), path, body, options, (response, whole) => {
          if (options?.rejects) resultOf(`${method.toUpperCase()} ${path}`, response, whole);
          return response;
        }),
      with: (options) => this.client(merged(defaults, options)),
    };
  }

  /** Call it right before the operation's own code runs. */
  beginOperation(): void {
    const { node, servedBy } = this.#target;
    if (this.#isRedirected && node !== undefined) servedBy?.(node);
    this.#isRedirected = false;
    this.#operation = new OperationRequests();
    this.#operation.watchForWait();
  }

  /** Whether the current operation may have changed something. */
  get mayHaveWritten(): boolean {
    return this.#operation.mayHaveWritten;
  }

  /** Breaks off the requests that are in progress. */
  close(): void {
    for (const fail of this.#open) fail(new Error("the client was closed"));
  }

  /** A name of the query is taken from the request's `own` query, else the path, the client or the endpoint. */
  #urlOf(
    path: string,
    { port = this.#target.port, query = {} }: HttpOptions,
    own: HttpOptions["query"] = {},
  ): URL {
    const { address, network, endpoint } = this.#target;
    // Outside a simulation of guests, sockets are real, so only a system's own transport reaches its nodes.
    if (network !== undefined && !("startChild" in this.#target || "transport" in this.#target))
      throw new UsageError(
        "http: this system's simulated nodes serve no HTTP; choose a workload that uses the system's own clients",
      );
    const isPath = typeof path === "string" && path.startsWith("/");
    if (isPath && !port)
      throw new UsageError(`http: ${path} has no port; give the system ports, or the request { port }`);
    // A service's other ports, such as that of its metrics, often take plain text.
    const isSecure = (endpoint !== undefined || port === this.#target.port) && tlsOf(this.#target);
    const origin = `${isSecure ? "https" : "http"}://${isIPv6(address) ? `[${address}]` : address}:${port}`;
    const whole = isPath ? `${origin}${endpoint?.path ?? ""}${path}` : path;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    if (url === undefined || !/^https?:$/.test(url.protocol))
      throw new UsageError(
        `http: ${path} is neither a path that starts with / nor a URL that starts with http://`,
      );
    if (url.protocol === "https:" && endpoint === undefined && !tlsAt(this.#target, url.hostname))
      throw new UsageError(
        `http: ${path} is at no service that declares tls; give its service tls: () => ({})`,
      );
    const standing = isPath && endpoint ? new URL(endpoint.url).searchParams : [];
    const { searchParams } = url;
    for (const [name, value] of Object.entries<unknown>(query))
      if (value !== undefined && (Object.hasOwn(own, name) || !searchParams.has(name)))
        searchParams.set(name, value instanceof Date ? value.toJSON() : String(value));
    for (const [name, value] of [...standing].filter(([name]) => !searchParams.has(name)))
      searchParams.append(name, value);
    return url;
  }

  #exchange(
    method: string,
    url: URL,
    body: unknown,
    options: HttpOptions,
    endpoint: Endpoint | undefined,
  ): Promise<HttpResponse> {
    const { runtime, timeout } = this.#target;
    const { content, type } = encoded(body);
    const limit = options.maxReplyBytes ?? this.#sender.maxReplyBytes ?? REPLY_BYTES.usual;
    if (!Number.isInteger(limit) || limit < 1 || limit > REPLY_BYTES.most)
      throw new UsageError(`http: maxReplyBytes must be a whole number from 1 to ${REPLY_BYTES.most}`);
    return new Promise((resolve, reject) => {
      const headers = { ...(type !== undefined && { "content-type": type }), ...options.headers };
      const request: OutgoingRequest = { method, url, headers, content };
      const what = `the response to ${method} ${url.pathname}`;
      const chunks: Buffer[] = [];
      let length = 0;
      let isConnected = false;
      const end = (): void => {
        for (const timer of timers) timer.cancel();
        this.#open.delete(failed);
      };
      const failed = (error: Error): void => {
        end();
        abort();
        if (error instanceof UsageError) this.refusal ??= error;
        const why = `${isConnected ? "" : "no connection: "}${Object(error).code ?? error.message}`;
        reject(
          error instanceof UsageError
            ? error
            : new HttpError(`${method} ${url.pathname}: ${why}`, { definite: !isConnected }),
        );
      };
      const events: ExchangeEvents = {
        failed,
        connected() {
          isConnected = true;
        },
        data(chunk) {
          length += chunk.length;
          if (length > limit) failed(overLimit(what, limit));
          else chunks.push(chunk);
        },
        responded(status, got) {
          end();
          if (length > limit) return;
          try {
            resolve({ status, headers: { ...got }, body: bodyOf(what, Buffer.concat(chunks), got, limit) });
          } catch (error) {
            failed(error as Error);
          }
        },
      };
      const tls = url.protocol === "https:" ? tlsAt(this.#target, url.hostname) : undefined;
      const abort =
        (this.#target as Partial<ContextWithGuests>).transport?.(request, events) ??
        sendByNode(request, { ...withSecureContext(tls), ...httpOptionsOf(endpoint, headers) }, events);
      const timers = [
        // Giving up before the operation's own timeout keeps the proof that nothing was sent.
        runtime.timer(Math.round(timeout / 2), () => isConnected || failed(new Error("timed out"))),
        runtime.timer(timeout, () => failed(new Error("timed out"))),
      ];
      this.#open.add(failed);
    });
  }
}
