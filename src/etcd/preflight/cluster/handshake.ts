/** Whether a member accepts a client's connection, and which certificates it shows. */
import { X509Certificate } from "node:crypto";
import type tls from "node:tls";
import {
  type Failure,
  refusalIn,
  shakeHands,
  type Unreachable,
} from "../../../../cluster/attached/handshake.ts";
import { duration } from "../figures.ts";
import { type Access, addressOf, type Endpoint } from "../options.ts";

export interface CertificateFacts {
  readonly subject: string;
  /** Milliseconds since 1970. */
  readonly expires: number;
  /** Undefined unless its key is RSA. */
  readonly rsaBits: number | undefined;
}

export interface TlsFacts {
  readonly protocol: string;
  /** The server's first, then its issuers'. */
  readonly chain: readonly CertificateFacts[];
  /** Why verification would have failed, had it not been switched off. */
  readonly unverified: string | undefined;
}

export type Handshake = { readonly tls: TlsFacts | undefined } | Unreachable;

export async function handshake(endpoint: Endpoint, access: Access): Promise<Handshake> {
  const shaken = await shake(endpoint, access);
  const isUnexplained = "problem" in shaken && !shaken.certificate;
  return isUnexplained ? { ...shaken, ...(await endpoint.pod?.whyUnreached()) } : shaken;
}

async function shake(endpoint: Endpoint, access: Access): Promise<Handshake> {
  const peer = { host: endpoint.host, tls: endpoint.secure ? access : undefined };
  let facts: TlsFacts | undefined;
  const failure = await shakeHands(peer, addressOf(endpoint), access.dialTimeout, (socket) => {
    facts = factsOf(socket);
  });
  return failure === undefined ? { tls: facts } : (refusalIn(failure, peer) ?? obstacleIn(failure, access));
}

export function certificateFacts(encoded: string | Buffer): CertificateFacts {
  const { subject, subjectAltName, validTo, publicKey } = new X509Certificate(encoded);
  return {
    subject: /^CN=(.*)$/m.exec(subject ?? "")?.[1] ?? subjectAltName ?? "unnamed",
    expires: Date.parse(validTo),
    rsaBits: publicKey.asymmetricKeyDetails?.modulusLength,
  };
}

function factsOf(socket: tls.TLSSocket): TlsFacts {
  const chain = new Set<tls.DetailedPeerCertificate>();
  // A root is its own issuer.
  for (let at = socket.getPeerCertificate(true); at?.raw && !chain.has(at); at = at.issuerCertificate)
    chain.add(at);
  return {
    protocol: socket.getProtocol() ?? "TLS",
    chain: [...chain].map(({ raw }) => certificateFacts(raw)),
    unverified: socket.authorized ? undefined : String(socket.authorizationError),
  };
}

function obstacleIn({ code, message }: Failure, access: Access): Unreachable {
  const network = (problem: string, remedy: string) => ({ problem, remedy, certificate: false });
  const address = "check the address, and that the member runs";
  if (code === "ETIMEDOUT")
    return network(
      `no response within ${duration(access.dialTimeout)}`,
      `${address}, or raise --dial-timeout`,
    );
  if (code === "ECONNREFUSED") return network("connection refused", address);
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return network("the host name does not resolve", address);
  return network(code || message, address);
}
