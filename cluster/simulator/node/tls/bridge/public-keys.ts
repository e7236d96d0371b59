/** Key exchange and signatures without random numbers: a simulated connection must repeat, and has no secret to keep. */
import crypto, { type KeyObject } from "node:crypto";
import { inDer, signEcdsa, signPss } from "../../crypto/randomized.ts";
import { uint16, vector } from "./encoding.ts";

export interface KeyShare {
  readonly publicKey: Buffer;
  agree(peer: Buffer): Buffer;
}

const CURVES: { readonly [group: number]: string } = { 23: "prime256v1", 24: "secp384r1", 25: "secp521r1" };
const X25519 = 29;
/** In order of preference. */
export const GROUPS: readonly number[] = [X25519, ...Object.keys(CURVES).map(Number)];
const PRIVATE_KEY = Buffer.alloc(32, "faultline");
const X25519_PKCS8 = Buffer.from("302e020100300506032b656e04220420", "hex");
const shares = new Map<number, KeyShare>();

/** Every handshake has the same key in a group. */
export function shareOf(group: number): KeyShare {
  if (!shares.has(group)) shares.set(group, group === X25519 ? x25519Share() : curveShare(group));
  return shares.get(group) as KeyShare;
}

function curveShare(group: number): KeyShare {
  const own = crypto.createECDH(CURVES[group] as string);
  own.setPrivateKey(PRIVATE_KEY);
  return { publicKey: own.getPublicKey(), agree: (peer) => own.computeSecret(peer) };
}

function x25519Share(): KeyShare {
  const der = Buffer.concat([X25519_PKCS8, PRIVATE_KEY]);
  const privateKey = crypto.createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  return {
    publicKey: Buffer.from(privateKey.export({ format: "jwk" }).x as string, "base64url"),
    agree(peer) {
      const key = { kty: "OKP", crv: "X25519", x: peer.toString("base64url") };
      return crypto.diffieHellman({ privateKey, publicKey: crypto.createPublicKey({ key, format: "jwk" }) });
    },
  };
}

const RSA_PSS = 0x804;
const PSS_SALT_BYTES = 32;
/** In order of preference. `kind` is the curve or the type of the key. */
export const SCHEMES = [
  { code: 0x403, kind: "prime256v1", hash: "sha256" },
  { code: 0x503, kind: "secp384r1", hash: "sha384" },
  { code: 0x603, kind: "secp521r1", hash: "sha512" },
  { code: 0x807, kind: "ed25519", hash: null },
  { code: RSA_PSS, kind: "rsa", hash: "sha256" },
  { code: 0x401, kind: "rsa", hash: "sha256" },
  { code: 0x501, kind: "rsa", hash: "sha384" },
  { code: 0x601, kind: "rsa", hash: "sha512" },
] as const;

/** A signature after the code of its scheme. Undefined if none of the `accepted` schemes suits the key. */
export function signatureOf(key: KeyObject, accepted: readonly number[], data: Buffer): Buffer | undefined {
  const own = key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType;
  const scheme = SCHEMES.find(({ code, kind }) => kind === own && accepted.includes(code));
  if (scheme === undefined) return undefined;
  const source = { fill: (bytes: Uint8Array): void => bytes.set(derivedFrom(data, bytes.length)) };
  const signature =
    scheme.code === RSA_PSS
      ? signPss(source, key, scheme.hash, data, PSS_SALT_BYTES)
      : key.asymmetricKeyType === "ec"
        ? inDer(signEcdsa(source, key, scheme.hash as string, data))
        : crypto.sign(scheme.hash, data, key);
  return Buffer.concat([uint16(scheme.code), vector(2, signature)]);
}

/** Bytes that stand in for random ones. */
export function derivedFrom(seed: Buffer | string, outputLength: number): Buffer {
  return crypto.createHash("shake256", { outputLength }).update(seed).digest();
}
