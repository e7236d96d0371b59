/**
 * An authority that issues certificates of X.509 version 3 (RFC 5280), with ECDSA on P-256. Node can sign and verify
 * certificates, but cannot write them. The authority draws nothing itself, so the same keys and signatures give the same
 * certificates.
 */
import { createPublicKey, hash, type KeyObject } from "node:crypto";
import { isIP } from "node:net";
import { certificateInPem, der, integer, sequence } from "./der.ts";

/** Both parts are in PEM. */
interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface Authority extends Certificate {
  /** A certificate for `commonName`; as a server it is valid at `hosts`, which are names and IP addresses. */
  issue(commonName: string, hosts: readonly string[]): Certificate;
}

interface AuthorityOptions {
  readonly name: string;
  /** The first and the last moment at which all its certificates are valid. */
  readonly validity: readonly [Date, Date];
  /** Makes the private key for a certificate with this common name. */
  keyOf(name: string): KeyObject;
  /** Signs the SHA-256 of `content` with the authority's key, and returns the signature in DER. */
  sign(content: Buffer, key: KeyObject): Buffer;
}

const hex = (digits: string): Buffer => Buffer.from(digits, "hex");
const oid = (digits: string): Buffer => der(0x06, hex(digits));

const OID = {
  commonName: oid("550403"),
  subjectKeyId: oid("551d0e"),
  keyUsage: oid("551d0f"),
  alternativeNames: oid("551d11"),
  basicConstraints: oid("551d13"),
  authorityKeyId: oid("551d23"),
  extendedKeyUsage: oid("551d25"),
  server: oid("2b06010505070301"),
  client: oid("2b06010505070302"),
  ecdsaWithSha256: oid("2a8648ce3d040302"),
};
const TRUE = hex("0101ff");
const ALGORITHM = sequence(OID.ecdsaWithSha256);

/** Its key signs certificates and lists of revocations. */
const OF_AUTHORITY = [
  extension(OID.basicConstraints, sequence(TRUE), true),
  extension(OID.keyUsage, hex("03020106"), true),
];
/** Its key signs handshakes, as a server or as a client. */
const OF_LEAF = [
  extension(OID.basicConstraints, sequence(), true),
  extension(OID.keyUsage, hex("03020780"), true),
  extension(OID.extendedKeyUsage, sequence(OID.server, OID.client)),
];

export function authorityOf({ name, validity, keyOf, sign }: AuthorityOptions): Authority {
  const ownKey = keyOf(name);
  const ownId = idOf(publicKeyOf(ownKey));
  const certify = (subject: string, key: KeyObject, extensions: readonly Buffer[]): Certificate => {
    const publicKey = publicKeyOf(key);
    const serial = BigInt(`0x${idOf(Buffer.concat([publicKey, ...extensions])).toString("hex", 0, 16)}`);
    const keyIds = [
      extension(OID.subjectKeyId, der(0x04, idOf(publicKey))),
      extension(OID.authorityKeyId, sequence(der(0x80, ownId))),
    ];
    const content = sequence(
      der(0xa0, integer(2n)),
      integer(serial),
      ALGORITHM,
      named(name),
      sequence(...validity.map(time)),
      named(subject),
      publicKey,
      der(0xa3, sequence(...extensions, ...keyIds)),
    );
    return {
      cert: certificateInPem(sequence(content, ALGORITHM, der(0x03, Buffer.of(0), sign(content, ownKey)))),
      key: String(key.export({ format: "pem", type: "pkcs8" })),
    };
  };
  return {
    ...certify(name, ownKey, OF_AUTHORITY),
    issue(subject, hosts) {
      const names = extension(OID.alternativeNames, sequence(...hosts.map(alternativeName)));
      return certify(subject, keyOf(subject), hosts.length > 0 ? [...OF_LEAF, names] : OF_LEAF);
    },
  };
}

function publicKeyOf(key: KeyObject): Buffer {
  return createPublicKey(key).export({ format: "der", type: "spki" });
}

function idOf(content: Buffer): Buffer {
  return hash("sha1", content, "buffer");
}

function named(commonName: string): Buffer {
  return sequence(der(0x31, sequence(OID.commonName, der(0x0c, Buffer.from(commonName)))));
}

function extension(id: Buffer, value: Buffer, isCritical = false): Buffer {
  return sequence(id, ...(isCritical ? [TRUE] : []), der(0x04, value));
}

function alternativeName(host: string): Buffer {
  if (isIP(host) === 0) return der(0x82, Buffer.from(host));
  return der(0x87, isIP(host) === 4 ? Buffer.from(host.split(".").map(Number)) : ipv6(host));
}

function ipv6(address: string): Buffer {
  const digits = (groups: string): string[] => groups.split(":").map((group) => group.padStart(4, "0"));
  const [head = "", tail = ""] = address.split("::").map((groups) => digits(groups).join(""));
  return hex(head + tail.padStart(32 - head.length, "0"));
}

/** To the second. RFC 5280, 4.1.2.5: two-digit years until 2049, four digits from then on. */
function time(date: Date): Buffer {
  const text = date.toISOString().replace(/[-:T]/g, "").slice(0, 14);
  return text < "2050" ? der(0x17, Buffer.from(`${text.slice(2)}Z`)) : der(0x18, Buffer.from(`${text}Z`));
}
