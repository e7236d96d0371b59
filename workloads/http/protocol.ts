/** What users see of HTTP: the methods, their options, and which outcome a status stands for. */
import type { Json } from "../../core/history/op.ts";
import { shortened } from "../client-errors.ts";

/**
 * Sends requests to one node, each exactly once. Only a redirect to another node of the same cluster is followed, and
 * not by `request` or `graphql`. A path goes to the first port of the node's
 * service, and a URL wherever it says. A method resolves to the body of a 2xx response, parsed if it is JSON, and
 * otherwise rejects with an {@link HttpError}. An integer that is too long for a number arrives as a string of its
 * digits, and a bigint is sent as a JSON number. Cookies are kept and sent back.
 *
 * | What happens | A write is |
 * |---|---|
 * | 2xx | `ok` |
 * | no connection; 4xx except 408 | `fail` |
 * | reset, timeout, 408, 3xx, 5xx | `info`: it may take effect at any time |
 *
 * @example
 * const counter = ({ http }: HttpContext): CounterClient => ({
 *   add: (amount) => http.post("/add", { amount }),
 *   read: () => http.get("/total", { results: { 404: 0 } }),
 * });
 */
export interface Http {
  get<Result = Json>(path: string, options?: HttpOptions): Promise<Result>;
  delete<Result = Json>(path: string, options?: HttpOptions): Promise<Result>;
  /** `body` is sent as JSON, except for bytes and `URLSearchParams`. */
  post<Result = Json>(path: string, body?: unknown, options?: HttpOptions): Promise<Result>;
  put<Result = Json>(path: string, body?: unknown, options?: HttpOptions): Promise<Result>;
  patch<Result = Json>(path: string, body?: unknown, options?: HttpOptions): Promise<Result>;
  /**
   * Sends a GraphQL query or mutation, and resolves to its `data`. A response with `errors` rejects. A write is then
   * `fail` if the request or its only root field was refused, as with `BAD_USER_INPUT`, and otherwise `info`.
   */
  graphql<Data = Json>(query: string, variables?: unknown, options?: GraphqlOptions): Promise<Data>;
  /** Resolves to the whole response, whatever its status. With `rejects`, a status rejects as in the other methods. */
  request<Body = Json>(
    method: string,
    path: string,
    body?: unknown,
    options?: HttpOptions & { readonly rejects?: boolean },
  ): Promise<HttpResponse<Body>>;
  /** Returns a client that applies these options to all of its requests, whose own options add to them. */
  with(options: HttpOptions): Http;
}

/** The options of a request of {@link Http}. */
export interface HttpOptions {
  readonly headers?: { readonly [name: string]: string };
  readonly query?: { readonly [name: string]: string | number | boolean };
  /**
   * Cookies to send, unless the client has some of the same names.
   *
   * @hidden
   */
  readonly otherCookies?: readonly (readonly [name: string, value: string])[];
  /** The port to use instead of the service's first. */
  readonly port?: number | undefined;
  /** The largest body of a response, also once it is decompressed; 16 MiB by default. A larger one ends the run as a usage error. */
  readonly maxReplyBytes?: number | undefined;
  /** Statuses that are `ok`, each with its result in place of the body: `{ 404: null }`, `{ 200: true, 409: false }`. */
  readonly results?: { readonly [status: number]: Json };
  /** Statuses which prove that the request had no effect: `[503]`. */
  readonly fail?: readonly number[];
  /** Statuses after which the request may still take effect: `[409]`, if that means "in progress". */
  readonly unknown?: readonly number[];
}

/** The options of `http.graphql`. They name an error by its `extensions.code` or its message. */
export interface GraphqlOptions extends Pick<HttpOptions, "headers" | "port" | "maxReplyBytes"> {
  /** "/graphql" by default. */
  readonly path?: string;
  /** Errors that are `ok`, each with its result in place of the data: `{ NOT_FOUND: null }`. */
  readonly results?: { readonly [error: string]: Json };
  /** Errors which prove that the mutation had no effect: `["OUT_OF_STOCK"]`. */
  readonly fail?: readonly string[];
  /** Errors after which the mutation may still take effect. */
  readonly unknown?: readonly string[];
}

export interface HttpResponse<Body = Json> {
  readonly status: number;
  /** The headers, with their names in lower case. */
  readonly headers: { readonly [name: string]: string | readonly string[] | undefined };
  /** The body: parsed if it is JSON, null if it is empty, and otherwise text. */
  readonly body: Body;
}

/**
 * The error of a request that did not succeed. If it is not caught, it decides the outcome of its operation.
 *
 * @example
 * const isConflict = (error: unknown) => error instanceof HttpError && error.response?.status === 409;
 */
export class HttpError extends Error {
  override readonly name = "HttpError";
  /** True if the request did not and will not take effect. */
  readonly definite: boolean;
  /** True if the request's `fail` or `unknown` lists the status. */
  readonly declared: boolean;
  /** The response; undefined if none arrived. */
  readonly response: HttpResponse | undefined;

  constructor(
    message: string,
    about: { readonly definite: boolean; readonly declared?: boolean; readonly response?: HttpResponse },
  ) {
    super(message);
    this.definite = about.definite;
    this.declared = about.declared ?? false;
    this.response = about.response;
  }
}

/** The options of a request add to the client's, and win for the same name or status. An empty set of statuses clears. */
export function merged(defaults: HttpOptions, own: HttpOptions = {}): HttpOptions {
  const { results = {}, fail = [], unknown = [] } = own;
  const named = [...Object.keys(results).map(Number), ...fail, ...unknown];
  const inherits = (option: "results" | "fail" | "unknown", status: number): boolean =>
    !named.includes(status) && (own[option] === undefined || Object.keys(own[option]).length > 0);
  const inherited = Object.entries(defaults.results ?? {}).filter(([status]) =>
    inherits("results", Number(status)),
  );
  const headers = Object.entries(defaults.headers ?? {}).filter(
    ([name]) => own.headers?.[name] === undefined,
  );
  return {
    port: own.port ?? defaults.port,
    maxReplyBytes: own.maxReplyBytes ?? defaults.maxReplyBytes,
    // Of two spellings of a header, Node sends the later.
    headers: { ...Object.fromEntries(headers), ...own.headers },
    query: { ...defaults.query, ...own.query },
    results: { ...Object.fromEntries(inherited), ...results },
    fail: [...(defaults.fail ?? []).filter((status) => inherits("fail", status)), ...fail],
    unknown: [...(defaults.unknown ?? []).filter((status) => inherits("unknown", status)), ...unknown],
  };
}

/** Servers also send it when a handler takes too long, which goes on running. */
const REQUEST_TIMEOUT = 408;

/** Throws HttpError. */
export function resultOf(request: string, response: HttpResponse, options: HttpOptions): Json {
  const { status, body } = response;
  const { results = {}, fail = [], unknown = [] } = options;
  if (Object.hasOwn(results, status)) return results[status] ?? null;
  const isListed = fail.includes(status) || unknown.includes(status);
  if (!isListed && status >= 200 && status < 300) return body;
  const isRefusal = status >= 400 && status < 500 && status !== REQUEST_TIMEOUT;
  const definite = !unknown.includes(status) && (isRefusal || fail.includes(status));
  const text = body === null ? "" : typeof body === "string" ? body : JSON.stringify(body);
  const message = `${request}: ${status} ${shortened(text.replace(/\s+/g, " "))}`.trimEnd();
  throw new HttpError(message, { definite, declared: isListed, response });
}
