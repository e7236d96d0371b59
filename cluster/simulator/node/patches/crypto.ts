/** Randomness comes from the stream of the current event loop, and work of the thread pool is done at once. */
import crypto, { type KeyObject } from "node:crypto";
import { MICROSECOND } from "../../../../core/runtime/runtime.ts";
import { FIXED_KEYS, privateKeyOf } from "../crypto/keys.ts";
import { current, type Inputs, intercept, interceptInput, type Method, wrap } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";

/** What a job of the thread pool takes. */
export const POOL_TIME = 50 * MICROSECOND;

export type Bytes = ArrayBufferView | ArrayBuffer;

export function patchCrypto(): void {
  patchRandomness();
  patchKeys();
  for (const name of ["pbkdf2", "scrypt", "hkdf", "checkPrime", "randomFill", "generateKey", "argon2"])
    pooled(name, `${name}Sync`);
  for (const name of [
    "randomBytes",
    "pseudoRandomBytes",
    "randomInt",
    "sign",
    "verify",
    "decapsulate",
    "diffieHellman",
  ])
    pooled(name, name);
  // Memory that was not initialised is a source of randomness too. Every message needs some, so this does without the
  // arrays of `intercept` and the checks of Buffer's `fill`.
  const { fill } = Uint8Array.prototype;
  for (const name of ["allocUnsafe", "allocUnsafeSlow"])
    wrap(Buffer, name, (real) => (size, alignment) => {
      const bytes = real.call(Buffer, size, alignment) as Buffer;
      return current.loop === undefined ? bytes : fill.call(bytes, 0);
    });
}

/** With a callback, `name` does the work of its synchronous twin, and the callback follows as an event. */
function pooled(name: string, twin: string): void {
  intercept(crypto, name, (loop, args, real) => {
    const callback = args.at(-1);
    if (typeof callback !== "function") return real.apply(crypto, args);
    const result: unknown = Reflect.get(crypto, twin)(...args.slice(0, -1));
    loop.pooled(name, POOL_TIME, () => callback(name === "randomInt" ? undefined : null, result));
    return undefined;
  });
}

/** Node's own function runs first, for its checks of the arguments. */
function patchRandomness(): void {
  for (const name of ["randomBytes", "pseudoRandomBytes"])
    interceptInput(crypto, name, (loop, [size], real) => filled(loop, real.call(crypto, size) as Buffer));
  interceptInput(crypto, "randomFillSync", (loop, args, real) => {
    const [buffer, offset = 0, size] = args as [Bytes, number?, number?];
    real.apply(crypto, args);
    const width = (buffer as Partial<Uint8Array>).BYTES_PER_ELEMENT ?? 1;
    const end = size === undefined ? undefined : (offset + size) * width;
    loop.fill(bytesOf(buffer).subarray(offset * width, end));
    return buffer;
  });
  interceptInput(crypto, "randomInt", (loop, args, real) => {
    real.apply(crypto, args);
    const [min, max] = (args[1] === undefined ? [0, args[0]] : args) as [number, number];
    return min + Math.floor(loop.random() * (max - min));
  });
  const web = Object.getPrototypeOf(crypto.webcrypto) as object;
  interceptInput(web, "getRandomValues", function (loop, args, real) {
    return filled(loop, real.apply(this, args) as Bytes);
  });
  for (const owner of [crypto, web]) interceptInput(owner, "randomUUID", uuid);
  interceptInput(crypto, "randomUUIDv7", (loop) => {
    const time = Math.floor(loop.wallMs()).toString(16).padStart(12, "0");
    return `${time.slice(0, 8)}-${time.slice(8)}-7${uuid(loop).slice(15)}`;
  });
}

/** What `crypto.getRandomValues` is for a guest: Node's cannot be replaced in place. */
export function getRandomValues(array: Uint8Array<ArrayBuffer>): Uint8Array {
  return crypto.webcrypto.getRandomValues(array);
}

const uuidBytes = Buffer.alloc(16);

function uuid(loop: Inputs): string {
  const bytes = filled(loop, uuidBytes);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  const hex = bytes.toString("hex");
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

function patchKeys(): void {
  intercept(crypto, "generateKeySync", (loop, args, real) => {
    const { symmetricKeySize = 0 } = real.apply(crypto, args) as KeyObject;
    return crypto.createSecretKey(filled(loop, Buffer.alloc(symmetricKeySize)));
  });
  intercept(crypto, "generateKeyPairSync", keyPair);
  intercept(crypto, "generateKeyPair", (loop, args) => {
    const { publicKey, privateKey } = keyPair(loop, args.slice(0, -1));
    loop.pooled("generateKeyPair", POOL_TIME, () => (args.at(-1) as Method)(null, publicKey, privateKey));
  });
  const agreements = {
    ECDH: crypto.ECDH,
    DiffieHellman: crypto.DiffieHellman,
    DiffieHellmanGroup: crypto.DiffieHellmanGroup,
  };
  for (const [name, { prototype }] of Object.entries(agreements))
    intercept(prototype, "generateKeys", (loop) => loop.refuse(`crypto.${name}.generateKeys`, FIXED_KEYS));
}

function keyPair(loop: EventLoop, [type, options]: unknown[]): { publicKey: unknown; privateKey: unknown } {
  const privateKey =
    privateKeyOf(loop, String(type), Object(options)) ??
    loop.refuse(`crypto.generateKeyPair for ${String(type)} with these options`, FIXED_KEYS);
  const publicKey = crypto.createPublicKey(privateKey);
  const { publicKeyEncoding, privateKeyEncoding } = Object(options);
  return loop.adopt({
    publicKey: publicKeyEncoding ? publicKey.export(publicKeyEncoding) : publicKey,
    privateKey: privateKeyEncoding ? privateKey.export(privateKeyEncoding) : privateKey,
  });
}

function filled<Filled extends Bytes>(loop: Inputs, buffer: Filled): Filled {
  loop.fill(bytesOf(buffer));
  return buffer;
}

export function bytesOf(data: Bytes): Uint8Array {
  return ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
}
