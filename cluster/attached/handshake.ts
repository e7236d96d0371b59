/**
 * Opens a connection as far as HTTP/2's settings and sends no request. gRPC's library reports every failure to connect
 * alike and keeps the certificates to itself; and under TLS 1.3 a server refuses a client only after the handshake.
 */
import http2 from "node:http2";
import net from "node:net";
import tls from "node:tls";
import { type TlsSettings, tlsFor } from "./certificates.ts";
import type { Address, Target } from "./targets.ts";

/** The name that the certificate must have, and the TLS settings unless the connection is in plain text. */
type Peer = Pick<Target, "host"> & { readonly tls: TlsSettings | undefined };

export interface Failure {
  /** connected: by TCP. open: also by TLS, where there is any. */
  readonly stage: "dialling" | "connected" | "open";
  readonly code: string;
  readonly message: string;
}

export interface Unreachable {
  readonly problem: string;
  readonly remedy: string;
  /** A certificate is the cause. */
  readonly certificate: boolean;
}

/** Resolves to undefined if the server at `address` accepts the client. */
export function shakeHands(
  { host, tls: secure }: Peer,
  address: Address,
  timeoutMs: number,
  onSecure: (socket: tls.TLSSocket) => void = () => {},
): Promise<Failure | undefined> {
  const to = { host: address.host, port: address.port };
  return new Promise((resolve) => {
    const socket = secure
      ? tls.connect({ ...to, ALPNProtocols: ["h2"], ...tlsFor(host, secure) })
      : net.connect(to);
    let stage: Failure["stage"] = "dialling";
    const finish = (failure?: Failure): void => {
      clearTimeout(timer);
      resolve(failure);
      socket.destroy();
    };
    const failed = ({ code = "", message }: Pick<NodeJS.ErrnoException, "code" | "message">): void =>
      finish({ stage, code, message });
    const timer = setTimeout(() => failed({ code: "ETIMEDOUT", message: "" }), timeoutMs);
    socket.on("error", failed).on("close", () => failed({ message: "connection closed" }));
    socket.once("connect", () => {
      stage = "connected";
    });
    socket.once(secure ? "secureConnect" : "connect", () => {
      if (socket instanceof tls.TLSSocket) onSecure(socket);
      stage = "open";
      http2
        .connect("http://localhost", { createConnection: () => socket })
        .on("error", failed)
        .once("remoteSettings", () => finish());
    });
  });
}

/** Why a server that has accepted the connection and has responded in time is of no use. Undefined for any other failure. */
export function refusalIn(
  { stage, code, message }: Failure,
  { host, tls: secure }: Peer,
): Unreachable | undefined {
  const network = (problem: string, remedy: string): Unreachable => ({ problem, remedy, certificate: false });
  const certificate = (problem: string, remedy: string): Unreachable => ({
    problem,
    remedy,
    certificate: true,
  });
  if (stage === "dialling" || code === "ETIMEDOUT") return undefined;
  if (secure === undefined)
    return network(
      "it does not speak gRPC in plain text",
      "if it uses TLS, write https:// and give --cacert; else check that this is the client port",
    );
  if (code === "CERT_HAS_EXPIRED") return certificate("its certificate has expired", "renew it");
  if (code === "CERT_NOT_YET_VALID")
    return certificate("its certificate is not valid yet", "check the clocks of this machine and the issuer");
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return certificate(
      `its certificate is not valid for ${host}`,
      "use a name that it lists, or reissue it with this one as a subject alternative name",
    );
  if (/SELF_SIGNED|UNABLE_TO_(GET|VERIFY)|CERT_SIGNATURE|CERT_UNTRUSTED/.test(code))
    return certificate(
      `its certificate is not signed by ${secure.ca === undefined ? "a public authority" : "the authority in --cacert"}`,
      "give --cacert the certificate of the cluster's authority",
    );
  if (stage === "open" || /ALERT_(BAD_CERT|CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/.test(code))
    return secure.cert === undefined
      ? certificate("it refuses clients without a certificate", "give --cert and --key")
      : certificate(
          "it refuses the certificate in --cert",
          "give one for clients that has not expired, signed by the member's --trusted-ca-file",
        );
  return network(`the TLS handshake failed (${code || message})`, "if it does not use TLS, write http://");
}
