/**
 * Certificates for tests: X.509 on P-256. Keys and signatures are derived from their content, so that a
 * simulated run repeats. Anybody can derive them too, so they protect nothing.
 */
import { createECDH, createHash, createPrivateKey } from "node:crypto";
import { isIPv4 } from "node:net";
import type { ServiceTls } from "../../../core/plan/services.ts";
import { certificateInPem, der, integer, sequence } from "./der.ts";

const AUTHORITY = "Faultline test CA";
/** The order of the curve's group. */
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const hex = (digits: string): Buffer => Buffer.from(digits, "hex");
const bytesOf = (value: bigint): Buffer => hex(value.toString(16).padStart(64, "0"));
const numberOf = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString("hex")}`);
const hashOf = (content: string | Buffer): bigint => numberOf(createHash("sha256").update(content).digest());

const oid = (digits: string): Buffer => der(0x06, hex(digits));
const bits = (bytes: Buffer): Buffer => der(0x03, Buffer.of(0), bytes);
const named = (name: string): Buffer =>
  sequence(der(0x31, sequence(oid("550403"), der(0x0c, Buffer.from(name)))));
const extension = (id: string, value: Buffer, isCritical = false): Buffer =>
  sequence(oid(id), ...(isCritical ? [hex("0101ff")] : []), der(0x04, value));

const ECDSA_WITH_SHA256 = sequence(oid("2a8648ce3d040302"));
const KEY_ON_P256 = sequence(oid("2a8648ce3d0201"), oid("2a8648ce3d030107"));
/** A hunt draws dates, and faults move clocks. */
const ALWAYS = sequence(der(0x17, Buffer.from("700101000000Z")), der(0x18, Buffer.from("99991231235959Z")));
const SERVER_AND_CLIENT = sequence(oid("2b06010505070301"), oid("2b06010505070302"));

const secretOf = (name: string): bigint => hashOf(`key of ${name}`) % ORDER;
const keyIdOf = (name: string): Buffer => bytesOf(hashOf(name)).subarray(0, 20);

/** The generator of the curve times `scalar`, uncompressed. */
function pointOf(scalar: bigint): Buffer {
  const curve = createECDH("prime256v1");
  curve.setPrivateKey(bytesOf(scalar));
  return curve.getPublicKey();
}

/** By Fermat's little theorem. */
function inverseOf(value: bigint): bigint {
  let result = 1n;
  for (const bit of (ORDER - 2n).toString(2)) result = (result * result * (bit === "1" ? value : 1n)) % ORDER;
  return result;
}

/** ECDSA by the authority. Node's own takes a random nonce. */
function signatureOf(content: Buffer): Buffer {
  const nonce = hashOf(`nonce ${content.toString("hex")}`) % ORDER;
  const r = numberOf(pointOf(nonce).subarray(1, 33)) % ORDER;
  return sequence(
    integer(r),
    integer((inverseOf(nonce) * (hashOf(content) + r * secretOf(AUTHORITY))) % ORDER),
  );
}

function certificateOf(name: string, ...extensions: readonly Buffer[]): string {
  const keyIds = [
    extension("551d0e", der(0x04, keyIdOf(name))),
    extension("551d23", sequence(der(0x80, keyIdOf(AUTHORITY)))),
  ];
  const serial = integer(hashOf(Buffer.concat([named(name), ...extensions])) >> 192n);
  const content = sequence(
    ...[der(0xa0, integer(2n)), serial, ECDSA_WITH_SHA256, named(AUTHORITY), ALWAYS, named(name)],
    sequence(KEY_ON_P256, bits(pointOf(secretOf(name)))),
    der(0xa3, sequence(...keyIds, ...extensions)),
  );
  return certificateInPem(sequence(content, ECDSA_WITH_SHA256, bits(signatureOf(content))));
}

function keyOf(name: string): string {
  const point = pointOf(secretOf(name));
  const parts = [point.subarray(1, 33), point.subarray(33), bytesOf(secretOf(name))];
  const [x, y, d] = parts.map((bytes) => bytes.toString("base64url")) as [string, string, string];
  const key = createPrivateKey({ format: "jwk", key: { kty: "EC", crv: "P-256", x, y, d } });
  return String(key.export({ format: "pem", type: "pkcs8" }));
}

/** Each start of a node asks again. */
const issued = new Map<string, ServiceTls>();

/**
 * Makes a certificate with this common name, for a client, and for a server at these host names and IPv4 addresses. All
 * have the same authority, and are valid at any date. Anybody can derive their keys, so they protect nothing.
 *
 * @example
 * const api = defineService({
 *   ports: [8443],
 *   tls: () => testCertificate("client"),
 *   program: ({ name, address }) => {
 *     const { ca, cert, key } = testCertificate(name, [address]);
 *     return { command: ["./api"], env: { TLS_CA: ca, TLS_CERT: cert, TLS_KEY: key } };
 *   },
 * });
 */
export function testCertificate(name: string, hosts: readonly string[] = []): ServiceTls {
  const id = JSON.stringify([name, hosts]);
  const known = issued.get(id);
  if (known !== undefined) return known;
  const alternatives = hosts.map((host) =>
    isIPv4(host) ? der(0x87, Buffer.from(host.split(".").map(Number))) : der(0x82, Buffer.from(host)),
  );
  const signsCertificates = [
    extension("551d13", sequence(hex("0101ff")), true),
    extension("551d0f", hex("03020106"), true),
  ];
  const tls = {
    ca: certificateOf(AUTHORITY, ...signsCertificates),
    cert: certificateOf(
      name,
      extension("551d25", SERVER_AND_CLIENT),
      ...(hosts.length > 0 ? [extension("551d11", sequence(...alternatives))] : []),
    ),
    key: keyOf(name),
  };
  issued.set(id, tls);
  return tls;
}
