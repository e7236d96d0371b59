/** Verifies a chain of certificates as OpenSSL does, but against the node's clock. */
import type { X509Certificate } from "node:crypto";
import type fs from "node:fs";
import tls from "node:tls";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { WALL_EPOCH } from "../../world/world.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import { type Credentials, certificateOf, certificatesIn } from "./context.ts";
import { violation } from "./name-constraints.ts";
import {
  allows,
  hasUnknownCriticalExtension,
  hasWeakKey,
  hasWeakSignature,
  isAuthority,
  KeyUsage,
  pathLengthOf,
  type Role,
  suits,
} from "./usage.ts";

const MESSAGES = {
  CERT_HAS_EXPIRED: "certificate has expired",
  CERT_NOT_YET_VALID: "certificate is not yet valid",
  CERT_SIGNATURE_FAILURE: "certificate signature failure",
  DEPTH_ZERO_SELF_SIGNED_CERT: "self-signed certificate",
  SELF_SIGNED_CERT_IN_CHAIN: "self-signed certificate in certificate chain",
  UNABLE_TO_GET_ISSUER_CERT: "unable to get issuer certificate",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "unable to get local issuer certificate",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: "unable to verify the first certificate",
  INVALID_CA: "invalid CA certificate",
  INVALID_PURPOSE: "unsupported certificate purpose",
  PATH_LENGTH_EXCEEDED: "path length constraint exceeded",
} as const;
const DAY_MS = 86_400_000;
const EPOCH_MS = WALL_EPOCH / MILLISECOND;
/** By the real clock. */
const TODAY_MS = performance.timeOrigin;

type Code = keyof typeof MESSAGES;
/** A code, or OpenSSL's words for an error that Node has no code for. */
type Problem = string;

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
  role: Role,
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
      (each) => !chain.includes(each) && mayHaveIssued(each, subject),
    );
    const issuer = issuers.find((each) => validity(each, now) === undefined) ?? issuers[0];
    if (issuer === undefined) break;
    chain.push(issuer);
    top = issuer;
  }
  const problems: (Problem | undefined)[] = [];
  if (isSelfSigned(top)) {
    if (!isTrusted(top))
      problems.push(chain.length === 1 ? "DEPTH_ZERO_SELF_SIGNED_CERT" : "SELF_SIGNED_CERT_IN_CHAIN");
  } else if (chain.length > 1 && isTrusted(top)) {
    if (!own.allowsPartialChain) problems.push("UNABLE_TO_GET_ISSUER_CERT");
  } else if (!(own.allowsPartialChain && isTrusted(top))) {
    problems.push(
      chain.length === 1 ? "UNABLE_TO_VERIFY_LEAF_SIGNATURE" : "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
    );
  }
  problems.push(...misuses(chain, role), ...weaknesses(chain, own.securityLevel));
  for (const [depth, certificate] of [...chain.entries()].reverse()) {
    const issuer = chain[depth + 1];
    if (issuer !== undefined && !allows(issuer, KeyUsage.certificates))
      problems.push("key usage does not include certificate signing");
    if (issuer !== undefined && !certificate.verify(issuer.publicKey))
      problems.push("CERT_SIGNATURE_FAILURE");
    problems.push(validity(certificate, now));
  }
  for (const [depth, certificate] of [...chain.entries()].reverse())
    if (depth === 0 || !isSelfIssued(certificate))
      for (const authority of chain.slice(depth + 1).reverse())
        problems.push(violation(certificate, authority, depth === 0));
  // Node lets OpenSSL go on after an error, and reports the last.
  const last = problems.findLast((each) => each !== undefined);
  return { chain, error: last === undefined ? null : failure(last) };
}

/** What the extensions forbid, from the peer's certificate up. */
function* misuses(chain: readonly X509Certificate[], role: Role): Generator<Problem> {
  let intermediates = 0;
  for (const [depth, certificate] of chain.entries()) {
    if (hasUnknownCriticalExtension(certificate)) yield "unhandled critical extension";
    if (depth > 0 && !isAuthority(certificate, depth === chain.length - 1)) yield "INVALID_CA";
    if (!suits(certificate, role, depth === 0)) yield "INVALID_PURPOSE";
    if (intermediates > pathLengthOf(certificate)) yield "PATH_LENGTH_EXCEEDED";
    if (depth > 0 && !isSelfIssued(certificate)) intermediates++;
  }
}

/** The signature of the last certificate does not count, since trust in it does not rest on that. */
function* weaknesses(chain: readonly X509Certificate[], level: number): Generator<Problem> {
  for (const [depth, certificate] of chain.entries()) {
    if (hasWeakKey(certificate, level)) yield `${depth === 0 ? "EE" : "CA"} certificate key too weak`;
    if (depth < chain.length - 1 && hasWeakSignature(certificate, level))
      yield "CA signature digest algorithm too weak";
  }
}

/** Node's `checkIssued` also asks whether the issuer may sign certificates, which OpenSSL does only later. */
function mayHaveIssued(issuer: X509Certificate, subject: X509Certificate): boolean {
  if (subject.checkIssued(issuer)) return true;
  return (
    subject.issuer === issuer.subject &&
    !allows(issuer, KeyUsage.certificates) &&
    subject.verify(issuer.publicKey)
  );
}

function isSelfIssued({ subject, issuer }: X509Certificate): boolean {
  return subject === issuer;
}

export function isSelfSigned(certificate: X509Certificate): boolean {
  return isSelfIssued(certificate) && certificate.verify(certificate.publicKey);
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

function failure(problem: Problem): Error {
  const [code, message] =
    problem in MESSAGES ? [problem, MESSAGES[problem as Code]] : ["UNSPECIFIED", problem];
  return Object.assign(new Error(message), { code });
}
