/** Verifies a chain of certificates as OpenSSL does, but against the node's clock. */
import type { X509Certificate } from "node:crypto";
import type fs from "node:fs";
import tls from "node:tls";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { WALL_EPOCH } from "../../world/world.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import { type Credentials, certificateOf, certificatesIn } from "./context.ts";

const MESSAGES = {
  CERT_HAS_EXPIRED: "certificate has expired",
  CERT_NOT_YET_VALID: "certificate is not yet valid",
  CERT_SIGNATURE_FAILURE: "certificate signature failure",
  DEPTH_ZERO_SELF_SIGNED_CERT: "self-signed certificate",
  SELF_SIGNED_CERT_IN_CHAIN: "self-signed certificate in certificate chain",
  UNABLE_TO_GET_ISSUER_CERT: "unable to get issuer certificate",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "unable to get local issuer certificate",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "unable to verify the first certificate",
  INVALID_PURPOSE: "unsupported certificate purpose",
  PATH_LENGTH_EXCEEDED: "path length constraint exceeded",
} as const;
/** Extensions that Node does not show, in DER as hexadecimal text: the identifier, perhaps "critical", and the value. */
const NAME_CONSTRAINTS = /^(?:..)*?0603551d1e(?:0101ff)?04/;
const PATH_LENGTH = /^(?:..)*?0603551d13(?:0101ff)?040830060101ff0201(..)/;
/** Extended key usages. */
const PURPOSES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;
const DAY_MS = 86_400_000;
const EPOCH_MS = WALL_EPOCH / MILLISECOND;
/** By the real clock. */
const TODAY_MS = performance.timeOrigin;

type Code = keyof typeof MESSAGES;

export interface Verification {
  /** From the peer's certificate up, as far as issuers are known. */
  readonly chain: readonly X509Certificate[];
  readonly error: Error | null;
}

/** The authorities that a process trusts by default. */
export function defaultAuthorities(loop: EventLoop): { pems: readonly string[] } {
  const guest = "loader" in loop ? (loop as Guest) : undefined;
  const file = guest?.globals.process.env.NODE_EXTRA_CA_CERTS;
  const files = guest?.loader.builtin("fs") as typeof fs;
  const extra = file && files.existsSync(file) ? certificatesIn(files.readFileSync(file)) : [];
  return { pems: [...extra.map(String), ...tls.rootCertificates] };
}

export function verify(
  loop: EventLoop,
  own: Credentials,
  presented: readonly X509Certificate[],
  role: "server" | "client",
): Verification {
  // Certificates are made for the usual date, whichever one the run begins on.
  const now = loop.wallMs() - (loop.surroundings.epoch - WALL_EPOCH) / MILLISECOND;
  const defaults = own.trustsDefaults ? loop.local(defaultAuthorities).pems.map(certificateOf) : [];
  const trusted = [...own.trusted, ...defaults];
  const isTrusted = ({ raw, subject }: X509Certificate): boolean =>
    trusted.some((each) => each.subject === subject && each.raw.equals(raw));
  const chain = presented.slice(0, 1);
  let top = chain[0];
  if (top === undefined) return { chain, error: failure("UNABLE_TO_GET_ISSUER_CERT") };
  while (!isSelfSigned(top) && !(own.allowsPartialChain && isTrusted(top))) {
    const subject: X509Certificate = top;
    const issuers = [...trusted, ...presented].filter(
      (each) => !chain.includes(each) && subject.checkIssued(each),
    );
    const issuer = issuers.find((each) => validity(each, now) === undefined) ?? issuers[0];
    if (issuer === undefined) break;
    chain.push(issuer);
    top = issuer;
  }
  const codes: (Code | undefined)[] = [];
  if (isSelfSigned(top)) {
    if (!isTrusted(top))
      codes.push(chain.length === 1 ? "DEPTH_ZERO_SELF_SIGNED_CERT" : "SELF_SIGNED_CERT_IN_CHAIN");
  } else if (chain.length > 1 && isTrusted(top)) {
    if (!own.allowsPartialChain) codes.push("UNABLE_TO_GET_ISSUER_CERT");
  } else if (!(own.allowsPartialChain && isTrusted(top))) {
    codes.push(chain.length === 1 ? "UNABLE_TO_VERIFY_LEAF_SIGNATURE" : "UNABLE_TO_GET_ISSUER_CERT_LOCALLY");
  }
  const misused = (each: X509Certificate, depth: number): boolean =>
    each.keyUsage?.includes(PURPOSES[role]) === false || (depth > 0 && !each.ca && !isSelfSigned(each));
  if (chain.some(misused)) codes.push("INVALID_PURPOSE");
  for (const [intermediates, { raw }] of chain.slice(1).entries()) {
    const der = raw.toString("hex");
    if (NAME_CONSTRAINTS.test(der)) loop.refuse("an authority with name constraints", "use one without");
    if (intermediates > Number.parseInt(PATH_LENGTH.exec(der)?.[1] ?? "ff", 16))
      codes.push("PATH_LENGTH_EXCEEDED");
  }
  for (const [depth, certificate] of [...chain.entries()].reverse()) {
    const issuer = chain[depth + 1];
    if (issuer !== undefined && !certificate.verify(issuer.publicKey)) codes.push("CERT_SIGNATURE_FAILURE");
    codes.push(validity(certificate, now));
  }
  // Node lets OpenSSL go on after an error, and reports the last.
  const code = codes.findLast((each) => each !== undefined);
  return { chain, error: code === undefined ? null : failure(code) };
}

export function isSelfSigned(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey);
}

/**
 * Every run begins on the same date. A certificate that was issued since then and is valid today would never be valid
 * in a run, so for it the run begins a day after it was issued, or halfway through a shorter life.
 */
function validity({ validFrom, validTo }: X509Certificate, nowMs: number): Code | undefined {
  const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
  const isRecent = from > EPOCH_MS + DAY_MS && from <= TODAY_MS + DAY_MS && TODAY_MS < to;
  const now = isRecent ? nowMs - EPOCH_MS + from + Math.min(DAY_MS, (to - from) / 2) : nowMs;
  // One whose whole life lies between that date and today has expired, as on a real backend.
  if (now < from)
    return from > EPOCH_MS + DAY_MS && to <= TODAY_MS ? "CERT_HAS_EXPIRED" : "CERT_NOT_YET_VALID";
  return now >= to ? "CERT_HAS_EXPIRED" : undefined;
}

function failure(code: Code): Error {
  return Object.assign(new Error(MESSAGES[code]), { code });
}
