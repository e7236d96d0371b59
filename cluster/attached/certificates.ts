/** The TLS settings of a client, from PEM files to options for Node. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import fs from "node:fs";
import { isIP } from "node:net";
import tls from "node:tls";
import type { EndpointTls } from "../../core/cluster/endpoint.ts";
import { UsageError } from "../../core/usage-error.ts";

/** PEM texts. */
export interface Certificates {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** `pathOf` gives the file of `cacert`, `cert` or `key`. Throws UsageError. */
export function readCertificates(
  pathOf: (name: "cacert" | "cert" | "key") => string | undefined,
): Certificates {
  const load = (name: "cacert" | "cert" | "key"): string | undefined => {
    const path = pathOf(name);
    if (path === undefined) return undefined;
    if (path.includes("-----BEGIN"))
      throw new UsageError(`--${name} takes the path of a file, not its contents`);
    let pem: string;
    try {
      pem = fs.readFileSync(path, "utf8");
    } catch (error) {
      throw new UsageError(`--${name}: ${path} cannot be read (${(error as NodeJS.ErrnoException).code})`);
    }
    try {
      if (name !== "key") new X509Certificate(pem);
    } catch {
      throw new UsageError(`--${name}: ${path} holds no PEM certificate`);
    }
    return pem;
  };
  const [ca, cert, key] = [load("cacert"), load("cert"), load("key")];
  if ((cert === undefined) !== (key === undefined))
    throw new UsageError("--cert and --key must be given together");
  try {
    tls.createSecureContext({ cert, key });
    if (cert !== undefined && !new X509Certificate(cert).checkPrivateKey(createPrivateKey(key ?? "")))
      throw new Error();
  } catch {
    throw new UsageError(
      `--key: ${pathOf("key")} is not the unencrypted PEM key of --cert ${pathOf("cert")}`,
    );
  }
  return { ca, cert, key };
}

export interface TlsSettings extends Certificates {
  readonly skipVerify: boolean;
}

/** The TLS options for a connection to `host`, whichever address it is opened to. */
export function tlsFor(host: string, { ca, cert, key, skipVerify }: TlsSettings): EndpointTls {
  return {
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && key !== undefined && { cert, key }),
    // An IP address may not be sent as the server's name.
    ...(isIP(host) === 0 && { servername: host }),
    rejectUnauthorized: !skipVerify,
    checkServerIdentity: (_, certificate) =>
      tls.checkServerIdentity(host, certificate as tls.PeerCertificate),
  };
}
