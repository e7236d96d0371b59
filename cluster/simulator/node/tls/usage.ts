/** What OpenSSL requires of each certificate of a chain, besides its signature and its dates. */
import type { X509Certificate } from "node:crypto";
import { detailsOf, Extension, extensionOf, numberOf, partsOf } from "./extensions.ts";

export type Role = "server" | "client";

/** The bits of the extension `keyUsage`. */
export const KeyUsage = { signing: 0x80, encipherment: 0x20, agreement: 0x08, certificates: 0x04 } as const;
/** The bit of Netscape's certificate type that marks an authority for TLS. */
const NETSCAPE_AUTHORITY = 0x04;
/** One of each list, or of each set of bits, makes a certificate fit for a role. */
const PURPOSES = {
  server: {
    extended: ["1.3.6.1.5.5.7.3.1", "2.16.840.1.113730.4.1", "1.3.6.1.4.1.311.10.3.3"],
    usage: KeyUsage.signing | KeyUsage.encipherment | KeyUsage.agreement,
    netscape: 0x40,
  },
  client: { extended: ["1.3.6.1.5.5.7.3.2"], usage: KeyUsage.signing | KeyUsage.agreement, netscape: 0x80 },
};
/** The extensions that may be critical, since OpenSSL knows them. */
const HANDLED =
  /^(551d(0f|11|13|1e|1f|2[0145]|36)|6086480186f8420101|2b060105050701(07|08|0e)|2b0601050507300105)$/;
/** Signatures with MD2, MD4, MD5 or SHA-1. */
const WEAK_SIGNATURE = /^(2a864886f70d01010[2-5]|2a8648ce3d0401|2a8648ce380403)$/;
/** For each security level of OpenSSL, the least size of a modulus and of a curve. */
const LEAST_BITS = [
  [0, 0],
  [1024, 160],
  [2048, 224],
  [3072, 256],
  [7680, 384],
  [15360, 512],
];
const [BOOLEAN, INTEGER] = [1, 2];

/** Whether the certificate has one of these bits in an extension. Without the extension, all is allowed. */
export function allows(
  certificate: X509Certificate,
  bits: number,
  extension: string = Extension.keyUsage,
): boolean {
  const value = extensionOf(certificate, extension);
  return value === undefined || ((value.content[1] ?? 0) & bits) !== 0;
}

export function hasUnknownCriticalExtension(certificate: X509Certificate): boolean {
  return [...detailsOf(certificate).extensions].some(
    ([name, { isCritical }]) => isCritical && !HANDLED.test(name),
  );
}

/** A root may be an authority by older signs than its basic constraints. */
export function isAuthority(certificate: X509Certificate, isRoot: boolean): boolean {
  if (!allows(certificate, KeyUsage.certificates)) return false;
  const constraints = extensionOf(certificate, Extension.basicConstraints);
  if (constraints !== undefined)
    return partsOf(constraints).some(({ tag, content }) => tag === BOOLEAN && content[0]);
  const { isVersion1, extensions } = detailsOf(certificate);
  const byNetscape =
    extensions.has(Extension.netscapeType) && allows(certificate, NETSCAPE_AUTHORITY, Extension.netscapeType);
  const isSelfIssued = certificate.subject === certificate.issuer;
  return isRoot && ((isVersion1 && isSelfIssued) || extensions.has(Extension.keyUsage) || byNetscape);
}

export function suits(certificate: X509Certificate, role: Role, isLeaf: boolean): boolean {
  const { extended, usage, netscape } = PURPOSES[role];
  // Node's `keyUsage` is the extended one.
  if (certificate.keyUsage?.some((purpose) => extended.includes(purpose)) === false) return false;
  if (!isLeaf) return isAuthority(certificate, true);
  return allows(certificate, usage) && allows(certificate, netscape, Extension.netscapeType);
}

/** How many authorities may stand between this one and a leaf. */
export function pathLengthOf(certificate: X509Certificate): number {
  const length = partsOf(extensionOf(certificate, Extension.basicConstraints)).find(
    ({ tag }) => tag === INTEGER,
  );
  return length === undefined ? Infinity : numberOf(length.content);
}

export function hasWeakKey({ publicKey }: X509Certificate, level: number): boolean {
  const { modulusLength = Infinity, namedCurve = "" } = publicKey.asymmetricKeyDetails ?? {};
  const [modulus = 0, curve = 0] = LEAST_BITS[level] ?? [];
  return modulusLength < modulus || Number(/\d{3}/.exec(namedCurve)?.[0] ?? Infinity) < curve;
}

export function hasWeakSignature(certificate: X509Certificate, level: number): boolean {
  return level > 0 && WEAK_SIGNATURE.test(detailsOf(certificate).algorithm);
}
