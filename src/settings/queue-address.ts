/** The address of a queue. Public types import this file, so it must not import an optional library. */
import { UsageError } from "../../core/usage-error.ts";

export interface QueueAddress {
  /** The URL without user and password. */
  readonly shown: string;
  readonly host: string;
  readonly port: number;
  readonly db: number;
  readonly tls: boolean;
  readonly username: string;
  readonly password: string;
}

/** `password` is used if the URL has none. Throws a UsageError that does not quote the URL. */
export function parseAddress(text: string, password = ""): QueueAddress {
  const wrong = new UsageError(
    "--queue: expected redis://[user:password@]host[:port][/database], or rediss:// for TLS; percent-encode special characters of a password",
  );
  try {
    const url = new URL(text);
    const isPlain = url.hostname !== "" && /^\/?\d*$/.test(url.pathname) && url.search + url.hash === "";
    if (!/^rediss?:$/.test(url.protocol) || !isPlain) throw wrong;
    return {
      shown: `${url.protocol}//${url.host}${url.pathname}`,
      host: url.hostname.replace(/^\[|\]$/g, ""),
      port: Number(url.port || 6379),
      db: Number(url.pathname.slice(1)),
      tls: url.protocol === "rediss:",
      username: decodeURIComponent(url.username),
      password: decodeURIComponent(url.password) || password,
    };
  } catch {
    throw wrong;
  }
}
