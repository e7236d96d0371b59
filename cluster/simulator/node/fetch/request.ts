/** The requests that need none of the rules of `fetch`: a URL, a common method, plain headers, text and a signal. */

export interface SimpleRequest {
  readonly url: URL;
  readonly method: string;
  /** Names and values. */
  readonly headers: readonly [string, string][];
  readonly body: string | undefined;
  readonly signal: AbortSignal | undefined;
}

const OPTIONS = new Set(["method", "headers", "body", "signal"]);
const METHODS = new Set<unknown>(["GET", "POST", "PUT", "PATCH", "DELETE"]);
const NAME = /^[a-z][a-z\d-]*$/i;
const VALUE = /^[!-~]([ -~]*[!-~])?$/;
/** Headers that `fetch` drops, extends or acts on. */
const SPECIAL =
  /^(host|content-length|range|if-.*|sec-.*|connection|transfer-encoding|upgrade|expect|keep-alive)$/;

/** Undefined for all other arguments of `fetch`, also for wrong ones. */
export function simpleRequest(input: unknown, init: unknown = {}): SimpleRequest | undefined {
  const url = simpleUrl(input);
  if (url === undefined || !isPlain(init)) return undefined;
  for (const name in init) if (!OPTIONS.has(name)) return undefined;
  const { method = "GET", headers: given = {}, body, signal } = init;
  if (typeof method !== "string" || !METHODS.has(method) || !isPlain(given)) return undefined;
  if (body !== undefined && (typeof body !== "string" || body === "" || method === "GET")) return undefined;
  if (signal !== undefined && (!(signal instanceof AbortSignal) || signal.aborted)) return undefined;
  const headers: [string, string][] = [];
  const names: string[] = [];
  for (const name of Reflect.ownKeys(given)) {
    if (typeof name !== "string") return undefined;
    const [lowered, value] = [name.toLowerCase(), given[name]];
    if (!NAME.test(name) || SPECIAL.test(lowered) || names.includes(lowered)) return undefined;
    if (typeof value !== "string" || !VALUE.test(value)) return undefined;
    names.push(lowered);
    headers.push([name, value]);
  }
  return { url, method, headers, body, signal };
}

/** What `fetch` would give its dispatcher. */
export function dispatchOptions({ url, method, headers: given, body }: SimpleRequest): object {
  const headers: string[] = [];
  const names: string[] = [];
  for (const [name, value] of given) {
    headers.push(name, value);
    names.push(name.toLowerCase());
  }
  const add = (name: string, value: string): void => {
    if (!names.includes(name)) headers.push(name, value);
  };
  const bytes = body === undefined ? undefined : Buffer.from(body);
  if (bytes !== undefined) add("content-type", "text/plain;charset=UTF-8");
  add("accept", "*/*");
  add("accept-language", "*");
  if (bytes !== undefined || method === "POST" || method === "PUT")
    add("content-length", String(bytes?.length ?? 0));
  add("sec-fetch-mode", "cors");
  add("user-agent", "node");
  add("accept-encoding", url.protocol === "https:" ? "br, gzip, deflate, zstd" : "gzip, deflate");
  // A bare buffer would be written at once, but that of `fetch` is written only after the present callback.
  return { path: url.pathname + url.search, origin: url.origin, method, headers, body: bytes && [bytes] };
}

function simpleUrl(input: unknown): URL | undefined {
  const text = input instanceof URL ? String(input) : input;
  if (typeof text !== "string" || !/^https?:\/\/[^#]*[^#?\s]$/.test(text)) return undefined;
  try {
    const url = new URL(text);
    return url.username === "" && url.password === "" ? url : undefined;
  } catch {
    return undefined;
  }
}

/** Whether it is an object literal, of any realm. */
function isPlain(value: unknown): value is { readonly [name: string]: unknown } {
  const prototype: unknown = typeof value === "object" && value !== null && Object.getPrototypeOf(value);
  return Boolean(prototype) && Object.getPrototypeOf(prototype) === null;
}
