/** The member whose snapshot `kv snapshot save` fetches, as flags name it. */
import { readCertificates } from "../../cluster/attached/certificates.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Source } from "../../systems/raftkv/server/snapshot-save.ts";

export interface SaveFlags {
  readonly endpoint: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly user?: string;
}

/** Throws UsageError. */
export function snapshotSource(flags: SaveFlags, warn: (message: string) => void): Source {
  const { endpoint, user } = flags;
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.port === "")
    throw new UsageError(`--endpoint ${JSON.stringify(endpoint)} has to be http(s)://host:port`);
  const [, name, password = ""] = /^([^:]+):(.*)$/s.exec(user ?? "") ?? [];
  if (user !== undefined && name === undefined)
    throw new UsageError(`--user ${JSON.stringify(user)} has to be name:password`);
  const isSecure = url.protocol === "https:";
  if (!isSecure && (flags.cacert ?? flags.cert ?? flags.key) !== undefined)
    warn("--cacert, --cert and --key have no effect: the endpoint is not https");
  return {
    address: url.host,
    tls: isSecure ? readCertificates((flag) => flags[flag]) : undefined,
    user: name === undefined ? undefined : { name, password },
  };
}
