/**
 * Opens a connection as far as HTTP/2's settings and sends no request. gRPC's library reports every failure to connect
 * alike and keeps the certificates to itself; and under TLS 1.3 a server refuses a client only after the handshake.
 */
import { X509Certificate } from "node:crypto";
import http2 from "node:http2";
import net from "node:net";
import tls from "node:tls";
import { tlsFor } from "../../../../cluster/attached/certificates.ts";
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

export interface Unreachable {
  readonly problem: string;
  readonly remedy: string;
  /** A certificate is the cause. */
  readonly certificate: boolean;
}

export type Handshake = { readonly tls: TlsFacts | undefined } | Unreachable;

export async function handshake(endpoint: Endpoint, access: Access): Promise<Handshake> {
  const shaken = await shake(endpoint, access);
  const isUnexplained = "problem" in shaken && !shaken.certificate;
  return isUnexplained ? { ...shaken, ...(await endpoint.pod?.whyUnreached()) } : shaken;
}

function shake(endpoint: Endpoint, access: Access): Promise<Handshake> {
  const { host, secure } = endpoint;
  return new Promise((resolve) => {
    const socket = secure
      ? tls.connect({ ...addressOf(endpoint), ALPNProtocols: ["h2"], ...tlsFor(host, access) })
      : net.connect(addressOf(endpoint));
    let stage: Stage = "dialling";
    const finish = (result: Handshake): void => {
      clearTimeout(timer);
      resolve(result);
      socket.destroy();
    };
    const failed = (error: Failure): void => finish(explain(error, stage, endpoint, access));
    const timer = setTimeout(() => failed({ code: "ETIMEDOUT", message: "" }), access.dialTimeout);
    socket.on("error", failed).on("close", () => failed({ message: "connection closed" }));
    socket.once("connect", () => {
      stage = "connected";
    });
    socket.once(secure ? "secureConnect" : "connect", () => {
      const facts = socket instanceof tls.TLSSocket ? factsOf(socket) : undefined;
      stage = "open";
      http2
        .connect("http://localhost", { createConnection: () => socket })
        .on("error", failed)
        .once("remoteSettings", () => finish({ tls: facts }));
    });
  });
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

/** connected: by TCP. open: also by TLS, where there is any. */
type Stage = "dialling" | "connected" | "open";

interface Failure {
  readonly code?: string | undefined;
  readonly message: string;
}

function explain(
  { code = "", message }: Failure,
  stage: Stage,
  endpoint: Endpoint,
  access: Access,
): Unreachable {
  const network = (problem: string, remedy: string) => ({ problem, remedy, certificate: false });
  const certificate = (problem: string, remedy: string) => ({ problem, remedy, certificate: true });
  const address = "check the address, and that the member runs";
  if (code === "ETIMEDOUT")
    return network(
      `no response within ${duration(access.dialTimeout)}`,
      `${address}, or raise --dial-timeout`,
    );
  if (code === "ECONNREFUSED") return network("connection refused", address);
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return network("the host name does not resolve", address);
  if (stage === "dialling") return network(code || message, address);
  if (!endpoint.secure)
    return network(
      "it does not speak gRPC in plain text",
      "if it uses TLS, write https:// and give --cacert; else check that this is the client port",
    );
  if (code === "CERT_HAS_EXPIRED") return certificate("its certificate has expired", "renew it");
  if (code === "CERT_NOT_YET_VALID")
    return certificate("its certificate is not valid yet", "check the clocks of this machine and the issuer");
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return certificate(
      `its certificate is not valid for ${endpoint.host}`,
      "use a name that it lists, or reissue it with this one as a subject alternative name",
    );
  if (/SELF_SIGNED|UNABLE_TO_(GET|VERIFY)|CERT_SIGNATURE|CERT_UNTRUSTED/.test(code))
    return certificate(
      `its certificate is not signed by ${access.ca === undefined ? "a public authority" : "the authority in --cacert"}`,
      "give --cacert the certificate of the cluster's authority",
    );
  if (stage === "open" || /ALERT_(BAD_CERT|CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/.test(code))
    return access.cert === undefined
      ? certificate("it refuses clients without a certificate", "give --cert and --key")
      : certificate(
          "it refuses the certificate in --cert",
          "give one for clients that has not expired, signed by the member's --trusted-ca-file",
        );
  return network(`the TLS handshake failed (${code || message})`, "if it does not use TLS, write http://");
}
