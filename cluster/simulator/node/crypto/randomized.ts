/** The signatures and ciphertexts that have random numbers in them, with those from the event loop's seeded stream. */
import crypto, { type KeyObject } from "node:crypto";
import { integer, sequence } from "../../../services/tls/der.ts";
import type { EventLoop } from "../event-loop.ts";
import { bytesOfInteger, integerOf, inverse, randomBelow, randomBytes } from "./integers.ts";
import { type Curve, curveOf, pointOf } from "./keys.ts";

const padding = crypto.constants.RSA_NO_PADDING;

/** FIPS 186-5, section 6.4.1. Returns r and s, one after the other. */
export function signEcdsa(
  loop: Pick<EventLoop, "fill">,
  key: KeyObject,
  hash: string,
  data: Uint8Array,
): Buffer {
  const curve = curveOf(key.asymmetricKeyDetails?.namedCurve) as Curve;
  const { order } = curve;
  const digest = digestOf(hash, data);
  const excess = Math.max(0, 8 * digest.length - order.toString(2).length);
  const secret = integerOf(Buffer.from(key.export({ format: "jwk" }).d as string, "base64url"));
  const nonce = randomBelow(loop, order);
  const [x] = pointOf(curve, nonce);
  const r = integerOf(x) % order;
  const s =
    ((inverse(nonce, order) as bigint) * ((integerOf(digest) >> BigInt(excess)) + r * secret)) % order;
  return Buffer.concat([bytesOfInteger(r, x.length), bytesOfInteger(s, x.length)]);
}

/** The two halves of an ECDSA signature as a sequence of integers. */
export function inDer(halves: Buffer): Buffer {
  const middle = halves.length / 2;
  return sequence(...[halves.subarray(0, middle), halves.subarray(middle)].map(integerOf).map(integer));
}

/** RFC 8017, section 9.1.1. */
export function signPss(
  loop: Pick<EventLoop, "fill">,
  key: KeyObject,
  hash: string,
  data: Uint8Array,
  saltLength: number,
): Buffer {
  const bits = (key.asymmetricKeyDetails?.modulusLength as number) - 1;
  const salt = randomBytes(loop, saltLength);
  const digest = digestOf(hash, Buffer.alloc(8), digestOf(hash, data), salt);
  const zeros = Buffer.alloc(Math.ceil(bits / 8) - digest.length - saltLength - 2);
  const block = masked(hash, digest, Buffer.concat([zeros, Buffer.of(1), salt]));
  const message = BigInt.asUintN(bits, integerOf(Buffer.concat([block, digest, Buffer.of(0xbc)])));
  return crypto.privateEncrypt({ key, padding }, bytesOfInteger(message, (bits >> 3) + 1));
}

/** RFC 8017, section 7.1.1. */
export function encryptOaep(
  loop: Pick<EventLoop, "fill">,
  key: KeyObject,
  hash: string,
  data: Uint8Array,
  label: Uint8Array,
): Buffer {
  const length = Math.ceil((key.asymmetricKeyDetails?.modulusLength as number) / 8);
  const digest = digestOf(hash, label);
  const seed = randomBytes(loop, digest.length);
  const zeros = Buffer.alloc(length - data.length - 2 * digest.length - 2);
  const block = masked(hash, seed, Buffer.concat([digest, zeros, Buffer.of(1), data]));
  return crypto.publicEncrypt(
    { key, padding },
    Buffer.concat([Buffer.of(0), masked(hash, block, seed), block]),
  );
}

/** RFC 8017, section 7.2.1. */
export function encryptPkcs1(loop: Pick<EventLoop, "fill">, key: KeyObject, data: Uint8Array): Buffer {
  const length = Math.ceil((key.asymmetricKeyDetails?.modulusLength as number) / 8);
  const filler = randomBytes(loop, length - data.length - 3).map((byte) => byte || 1);
  return crypto.publicEncrypt({ key, padding }, Buffer.concat([Buffer.of(0, 2), filler, Buffer.of(0), data]));
}

/** `bytes` under the mask that MGF1 makes of `seed`. */
function masked(hash: string, seed: Uint8Array, bytes: Uint8Array): Uint8Array {
  let mask = Buffer.alloc(0);
  for (let counter = 0n; mask.length < bytes.length; counter++)
    mask = Buffer.concat([mask, digestOf(hash, seed, bytesOfInteger(counter, 4))]);
  return bytes.map((byte, at) => byte ^ mask.readUInt8(at));
}

function digestOf(hash: string, ...parts: Uint8Array[]): Buffer {
  return crypto.createHash(hash).update(Buffer.concat(parts)).digest();
}
