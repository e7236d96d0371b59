/** A node of a cluster that somebody else runs, as its clients see it (docs/guides/attached.md). */

/** A node of an attached cluster, as its clients see it. */
export interface Endpoint {
  /** What to connect to: the host and port of the URL, or those of a proxy if the run has link faults. */
  readonly address: string;
  readonly port: number;
  /** A connection string for a driver: the URL with `address` and `port`, and with the login unless it is one of HTTP. */
  readonly url: string;
  /** The host and port as they were given, for a `Host` header. */
  readonly authority: string;
  /** The URL's path without a trailing slash: a base path, or a database. */
  readonly path: string;
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** Headers for every HTTP request. */
  readonly headers: { readonly [name: string]: string };
  /** The TLS options; undefined if connections are not encrypted. */
  readonly tls: EndpointTls | undefined;
  /**
   * A prefix that is unique to the run, such as `faultline_3fa85f64d1c2`. The name of everything that clients create
   * begins with it.
   */
  readonly namespace: string;
}

/** Options for Node's `tls.connect`. They check the certificate against the URL's host, also behind a proxy. */
export interface EndpointTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
  readonly rejectUnauthorized: boolean;
  checkServerIdentity(name: string, certificate: object): Error | undefined;
}

/** The options with which Node's `request` reaches an endpoint and logs in, with further `headers`. */
export function httpOptionsOf(endpoint: Endpoint | undefined, headers: Endpoint["headers"] = {}): object {
  if (endpoint === undefined) return { headers };
  const { tls, authority, user, password } = endpoint;
  const auth = user !== undefined && { auth: `${user}:${password ?? ""}` };
  return { ...tls, ...auth, headers: { host: authority, ...endpoint.headers, ...headers } };
}
