/**
 * Turns the endpoints that a user writes into those that clients get. No error quotes an endpoint, since it may hold a
 * password.
 */
import { isIPv6 } from "node:net";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type TlsSettings, tlsFor } from "./certificates.ts";
import type { AttachedSystem } from "./definition.ts";

/** A node of the cluster, as plain data. */
export interface Target extends Pick<Endpoint, "port" | "path" | "user" | "password" | "headers"> {
  /** The name before the `=`. */
  readonly name: string | undefined;
  readonly scheme: string;
  /** An IPv6 address has no brackets here. */
  readonly host: string;
  /** With its `?`, or empty. */
  readonly query: string;
  readonly tls: TlsSettings | undefined;
}

/** Where a connection goes. */
export type Address = Pick<Target, "host" | "port">;

/** The login for all endpoints. A URL's own user and password take precedence. */
export type Login = Pick<Target, "user" | "password" | "headers"> & { readonly tls: TlsSettings };

const PORTS: { readonly [scheme: string]: number } = {
  ...{ http: 80, https: 443, ws: 80, wss: 443, redis: 6379, rediss: 6379 },
  ...{ postgres: 5432, postgresql: 5432, mysql: 3306, mariadb: 3306 },
};
const SECURE = ["https", "wss", "rediss", "grpcs", "amqps"];
const SSL_MODES = ["disable", "require", "verify-ca", "verify-full"];
/** Names and hosts go into commands, so they have no character that a shell or an option parser reads. */
const NAMED = /^(\w[\w.@/-]*)=(.*)$/s;
const HOST = /^\w[\w.-]*$/;

/** `position` counts from 1. Throws UsageError. */
export function parseTarget(text: string, position: number, login: Login, system: AttachedSystem): Target {
  const refuse = (why: string): never => {
    throw new UsageError(`endpoint ${position} ${why}`);
  };
  const { tenancy } = system;
  const [, name, rest = text.trim()] = NAMED.exec(text.trim()) ?? [];
  const [, given, address = rest] = /^([a-z][a-z\d+.-]*):\/\/(.*)$/is.exec(rest) ?? [];
  // Under a scheme that it does not know, URL keeps the ports 80 and 443.
  const url = URL.canParse(`x://${address}`) ? new URL(`x://${address}`) : undefined;
  const host = url?.hostname.replace(/^\[|\]$/g, "") ?? "";
  const hasStrayLogin = (given === undefined ? text : `${url?.pathname}${url?.search}`).includes("@");
  if (url === undefined || url.hash !== "" || hasStrayLogin || !(HOST.test(host) || isIPv6(host)))
    return refuse("is neither HOST:PORT nor a URL; percent-encode a password in it, or give --password");

  const { ca, cert, skipVerify } = login.tls;
  const wantsTls = (ca ?? cert) !== undefined || skipVerify;
  const schemes = tenancy?.schemes ?? ["http", "https"];
  const usual = (wantsTls ? schemes.find((each) => SECURE.includes(each)) : undefined) ?? schemes[0];
  const scheme = given?.toLowerCase() ?? (usual as string);
  if (tenancy !== undefined && !schemes.includes(scheme))
    refuse(
      `is not one of ${system.name}, whose URLs begin with ${schemes.join(":// or ")}://; check --system`,
    );
  const { ports } = system.services?.[name ?? ""] ?? (system as { readonly ports?: readonly number[] });
  const port = Number(url.port || (tenancy?.port ?? (given === undefined ? ports?.[0] : PORTS[scheme])));
  if (!(port > 0)) refuse(`has no port; write ${authorityOf({ host, port: 8080 }).replace(/\d+$/, "PORT")}`);

  const mode = url.searchParams.get("sslmode") ?? undefined;
  if (mode !== undefined && !SSL_MODES.includes(mode))
    refuse(`has an sslmode other than ${SSL_MODES.join(", ")}`);
  if (tenancy !== undefined && [...url.searchParams.keys()].some((key) => key !== "sslmode"))
    refuse("has a parameter other than sslmode; use --user, --password, --cacert, --cert and --key");
  const isPlain = mode === "disable" || SECURE.includes(`${scheme}s`);
  if (isPlain && wantsTls) refuse("disables TLS, but certificates are given; change one of the two");
  // As in libpq, `require` verifies only if there is an authority.
  const tls = { ...login.tls, skipVerify: skipVerify || (mode === "require" && ca === undefined) };
  const decoded = (part: string): string | undefined => {
    try {
      return part === "" ? undefined : decodeURIComponent(part);
    } catch {
      return refuse("has a stray % in its login; write it as %25, or give --password");
    }
  };
  return {
    ...{ name, scheme, host, port, path: url.pathname.replace(/\/+$/, ""), query: url.search },
    user: decoded(url.username) ?? login.user,
    password: decoded(url.password) ?? login.password,
    headers: login.headers,
    tls: !isPlain && (wantsTls || mode !== undefined || SECURE.includes(scheme)) ? tls : undefined,
  };
}

export function authorityOf({ host, port }: Pick<Target, "host" | "port">): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Its URL without the login and the query, fit to be shown and stored. */
export function shown(target: Target): string {
  return `${target.scheme}://${authorityOf(target)}${target.path}`;
}

/** `via` is the proxy in front of the target, if there is one. */
export function endpointOf(target: Target, namespace: string, via: Address = target): Endpoint {
  const { scheme, host, port, path, query, user, password, headers, tls } = target;
  const login = [user ?? "", ...(password === undefined ? [] : [password])].map(encodeURIComponent).join(":");
  return {
    address: via.host,
    port: via.port,
    url: `${scheme}://${login === "" || scheme.startsWith("http") ? "" : `${login}@`}${authorityOf(via)}${path}${query}`,
    authority: authorityOf(target).replace(port === PORTS[scheme] ? /:\d+$/ : /$/, ""),
    ...{ path, user, password, headers, namespace },
    tls: tls && tlsFor(host, tls),
  };
}
