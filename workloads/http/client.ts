/**
 * HTTP for clients. Each request has a connection of its own and is sent once: a pooled connection may have died
 * unnoticed, and only a connection that never opened proves that a request had no effect.
 */
import { type ClientRequest, request as open } from "node:http";
import { request as openSecurely } from "node:https";
import { isIPv6 } from "node:net";
import { type Endpoint, httpOptionsOf } from "../../core/endpoint.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import {
  bodyOf,
  encoded,
  type Http,
  HttpError,
  type HttpOptions,
  type HttpResponse,
  resultOf,
} from "./protocol.ts";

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

/** The requests of one client. */
export class HttpSession {
  readonly #target: HttpTarget;
  readonly #open = new Set<ClientRequest>();
  /** The requests of the current operation that may change something, those under way included. */
  readonly #writes = new Set<URL>();

  constructor(target: HttpTarget) {
    this.#target = target;
  }

  client(defaults: HttpOptions = {}): Http {
    const merged = (options: HttpOptions = {}): HttpOptions => ({
      ...defaults,
      ...options,
      headers: { ...defaults.headers, ...options.headers },
    });
    const call = <Result>(method: string, path: string, body: unknown, given?: HttpOptions) => {
      const options = merged(given);
      return this.#send(
        method,
        path,
        body,
        options,
        (response) => resultOf(`${method} ${path}`, response, options) as Result,
      );
    };
    return {
      get: (path, options) => call("GET", path, undefined, options),
      delete: (path, options) => call("DELETE", path, undefined, options),
      post: (path, body, options) => call("POST", path, body, options),
      put: (path, body, options) => call("PUT", path, body, options),
      patch: (path, body, options) => call("PATCH", path, body, options),
      request: <Body>(method: string, path: string, body?: unknown, options?: HttpOptions) =>
        this.#send(
          method.toUpperCase(),
          path,
          body,
          merged(options),
          (response) => response as HttpResponse<Body>,
        ),
      with: (options) => this.client(merged(options)),
    };
  }

  beginOperation(): void {
    this.#writes.clear();
  }

  /** Whether a request of the current operation may have changed something. */
  get mayHaveWritten(): boolean {
    return this.#writes.size > 0;
  }

  /** Breaks off the requests that are in progress. */
  close(): void {
    for (const request of this.#open) request.destroy(new Error("the client was closed"));
  }

  async #send<Result>(
    method: string,
    path: string,
    body: unknown,
    options: HttpOptions,
    read: (response: HttpResponse) => Result,
  ): Promise<Result> {
    const url = this.#urlOf(path, options);
    if (method !== "GET" && method !== "HEAD") this.#writes.add(url);
    try {
      // The login is for the endpoint alone.
      const endpoint = path.startsWith("/") ? this.#target.endpoint : undefined;
      return read(await this.#exchange(method, url, body, options, endpoint));
    } catch (error) {
      if (error instanceof HttpError && error.definite) this.#writes.delete(url);
      throw error;
    }
  }

  #urlOf(path: string, { port = this.#target.port, query = {} }: HttpOptions): URL {
    const { address, network, endpoint } = this.#target;
    // Outside a simulation of guests, sockets are real.
    if (network !== undefined && !("startChild" in this.#target))
      throw new UsageError("http: this system's simulated nodes have no sockets; use request() of faultline");
    const isPath = typeof path === "string" && path.startsWith("/");
    if (isPath && !port)
      throw new UsageError(`http: ${path} has no port; give the system ports, or the request { port }`);
    const origin = `${endpoint?.tls ? "https" : "http"}://${isIPv6(address) ? `[${address}]` : address}:${port}`;
    const whole = isPath ? `${origin}${endpoint?.path ?? ""}${path}` : path;
    const url = URL.canParse(whole) ? new URL(whole) : undefined;
    if (url === undefined || !(url.protocol === "http:" || (endpoint && url.protocol === "https:")))
      throw new UsageError(
        `http: ${path} is neither a path that starts with / nor a URL that starts with http://`,
      );
    const standing = isPath && endpoint ? new URL(endpoint.url).searchParams : [];
    for (const [name, value] of [...standing, ...Object.entries(query)])
      url.searchParams.append(name, String(value));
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
    return new Promise((resolve, reject) => {
      const headers = { ...(type !== undefined && { "content-type": type }), ...options.headers };
      const isSecure = url.protocol === "https:";
      const request = (isSecure ? openSecurely : open)(url, {
        method,
        agent: false,
        ...httpOptionsOf(endpoint, headers),
      });
      let isConnected = false;
      const end = (): void => {
        for (const timer of timers) timer.cancel();
        this.#open.delete(request);
      };
      const fail = (error: NodeJS.ErrnoException): void => {
        end();
        request.destroy();
        const what = `${isConnected ? "" : "no connection: "}${error.code ?? error.message}`;
        reject(new HttpError(`${method} ${url.pathname}: ${what}`, { definite: !isConnected }));
      };
      const timers = [
        // Giving up before the operation's own timeout keeps the proof that nothing was sent.
        runtime.timer(Math.round(timeout / 2), () => isConnected || fail(new Error("timed out"))),
        runtime.timer(timeout, () => fail(new Error("timed out"))),
      ];
      this.#open.add(request);
      request.on("error", fail);
      request.on("socket", (socket) => {
        if (!isSecure && !socket.connecting && !socket.destroyed) isConnected = true;
        socket.prependOnceListener(isSecure ? "secureConnect" : "connect", () => {
          isConnected = true;
        });
      });
      request.on("response", (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("error", fail);
        response.on("end", () => {
          end();
          const { statusCode: status = 0, headers } = response;
          resolve({ status, headers: { ...headers }, body: bodyOf(Buffer.concat(chunks).toString()) });
        });
      });
      request.end(content);
    });
  }
}
