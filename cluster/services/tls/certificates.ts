/**
 * Certificates for tests: X.509 on P-256. Keys and signatures are derived from their content, so that a
 * simulated run repeats. Anybody can derive them too, so they protect nothing.
 */
import { createECDH, createHash, createPrivateKey, type KeyObject } from "node:crypto";
import type { ServiceTls } from "../../../core/plan/services.ts";
import { type Authority, authorityOf } from "./authority.ts";
import { integer, sequence } from "./der.ts";

const AUTHORITY = "Faultline test CA";
/** The order of the curve's group. */
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;

const bytesOf = (value: bigint): Buffer => Buffer.from(value.toString(16).padStart(64, "0"), "hex");
const numberOf = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString("hex")}`);
const hashOf = (content: string | Buffer): bigint => numberOf(createHash("sha256").update(content).digest());
const secretOf = (name: string): bigint => hashOf(`key of ${name}`) % ORDER;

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

function keyOf(name: string): KeyObject {
  const point = pointOf(secretOf(name));
  const parts = [point.subarray(1, 33), point.subarray(33), bytesOf(secretOf(name))];
  const [x, y, d] = parts.map((bytes) => bytes.toString("base64url")) as [string, string, string];
  return createPrivateKey({ format: "jwk", key: { kty: "EC", crv: "P-256", x, y, d } });
}

let authority: Authority | undefined;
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
  authority ??= authorityOf({
    name: AUTHORITY,
    // A hunt draws dates, and faults move clocks.
    validity: [new Date(0), new Date("9999-12-31T23:59:59Z")],
    keyOf,
    sign: signatureOf,
  });
  const { cert: ca, issue } = authority;
  return issued.getOrInsertComputed(id, () => ({ ca, ...issue(name, hosts) }));
}
