/** What a preflight is given. Times are milliseconds. */
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";

export const CHECK_NAMES = [
  "topology",
  "health",
  "tls",
  "auth",
  "snapshot",
  "timing",
  "workload",
  "latency",
] as const;
export type CheckName = (typeof CHECK_NAMES)[number];

export interface Endpoint {
  /** "https://host:port" */
  readonly url: string;
  /** Of an IPv6 address, without brackets. */
  readonly host: string;
  readonly port: number;
  readonly secure: boolean;
  /** Set for a pod of Kubernetes, whose host only the cluster can resolve. */
  readonly pod?: ForwardedPod;
}

export interface ForwardedPod {
  /** Where connections to the pod are opened. They pass `kubectl port-forward`. */
  readonly front: Pick<Endpoint, "host" | "port">;
  readonly machine: string | undefined;
  /** The names of the variables that the pod sets for etcd. */
  readonly variables: readonly string[];
  /** Why connections do not arrive, if that is known. The front only breaks them. */
  whyUnreached(): Promise<{ readonly problem: string; readonly remedy: string } | undefined>;
}

/** Where connections to the endpoint are opened. */
export function addressOf({ pod, host, port }: Endpoint): Pick<Endpoint, "host" | "port"> {
  return pod?.front ?? { host, port };
}

/** How to reach and log in to a member. Holds secrets: never part of a result. */
export interface Access {
  /** PEM texts. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly skipVerify: boolean;
  readonly user?: { readonly name: string; readonly password: string } | undefined;
  readonly dialTimeout: number;
  readonly commandTimeout: number;
}

/** How the application's clients are configured. */
export interface ClientPolicy {
  readonly timeout: number;
  readonly retries: number;
  readonly backoff: number;
}

export interface PreflightOptions {
  readonly endpoints: readonly Endpoint[];
  /** Also contact the client URLs that the other members advertise. */
  readonly cluster: boolean;
  readonly access: Access;
  readonly checks: readonly CheckName[];
  readonly readOnly: boolean;
  /** Keys are written below it, under a random name. */
  readonly prefix: string;
  readonly clients: ClientPolicy;
  /** The members' settings, where they do not show them. */
  readonly heartbeat?: number | undefined;
  readonly election?: number | undefined;
  readonly quotaBytes?: number | undefined;
  /** The server that a snapshot of etcd is restored for; else the one on the PATH. */
  readonly etcdBinary?: string | undefined;
}

/** Undefined unless the text is host:port, with http://, https:// or neither; then `secure` decides. */
export function parseEndpoint(text: string, secure: boolean): Endpoint | undefined {
  const [, scheme = secure ? "https" : "http", host, digits] =
    /^(?:(https?):\/\/)?([\w.-]+|\[[\da-f:.]+\]):(\d{1,5})\/?$/i.exec(text) ?? [];
  const port = Number(digits);
  if (host === undefined || port < 1 || port > 65_535) return undefined;
  const url = `${scheme}://${host}:${port}`.toLowerCase();
  return { url, host: host.replace(/^\[|\]$/g, ""), port, secure: url.startsWith("https") };
}

/** For requests that read the whole database. */
export function longTimeout({ commandTimeout }: Access): Nanos {
  return Math.max(60_000, commandTimeout) * MILLISECOND;
}

export function isLoopback(url: string): boolean {
  return /^https?:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\]):/.test(url);
}
