/** How clients reach a node: of a cluster that somebody else runs (docs/guides/attached.md), or of a service with TLS. */
import type { ServiceTls } from "../plan/services.ts";
import type { ServiceContext } from "../system.ts";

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

/**
 * Returns the TLS options with which a driver reaches the first port of the context's node, on any backend. The result
 * is undefined if that port takes plain text.
 *
 * @example
 * declare const context: ServiceContext;
 * const settings = { host: context.address, port: context.port, tls: tlsOf(context) };
 */
export function tlsOf(
  context: Partial<Pick<ServiceContext, "endpoint" | "service" | "services">>,
): EndpointTls | undefined {
  const { endpoint, service = "", services } = context;
  if (endpoint !== undefined) return endpoint.tls;
  const own = services?.[service];
  return own?.tls === undefined || own.url.startsWith("http://") ? undefined : tlsOptionsOf(own.tls);
}

/** The options for a host of any service; undefined unless that declares `tls`. */
export function tlsAt(
  { services = {} }: Partial<Pick<ServiceContext, "services">>,
  host: string,
): EndpointTls | undefined {
  const tls = Object.values(services).find(({ nodes }) => nodes.some(({ address }) => address === host))?.tls;
  return tls && tlsOptionsOf(tls);
}

/** The same declaration gives the same object, under which clients keep what they make of it. */
const known = new WeakMap<ServiceTls, EndpointTls>();

/** No name is checked: the backend chooses the addresses of nodes, so a user's certificate cannot have them. */
export function tlsOptionsOf(tls: ServiceTls): EndpointTls {
  const { ca, cert, key, servername } = tls;
  const options = known.get(tls) ?? {
    ...(ca && { ca }),
    ...(cert && { cert, key }),
    // Node refuses to send an address as the name.
    ...(servername && !/^[\d.]+$|:/.test(servername) && { servername }),
    rejectUnauthorized: ca !== "",
    checkServerIdentity: () => undefined,
  };
  known.set(tls, options);
  return options;
}
