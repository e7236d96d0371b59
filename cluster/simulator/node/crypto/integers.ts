/** Large integers, for the few steps of public-key algorithms in which OpenSSL would draw its own random numbers. */
import type { EventLoop } from "../event-loop.ts";

export function integerOf(bytes: Buffer): bigint {
  return BigInt(`0x${bytes.toString("hex")}`);
}

/** Big-endian, in at least `length` bytes. */
export function bytesOfInteger(value: bigint, length = 0): Buffer {
  const hex = value.toString(16);
  return Buffer.from(hex.padStart(Math.max(2 * length, hex.length + (hex.length % 2)), "0"), "hex");
}

export function randomBytes(loop: Pick<EventLoop, "fill">, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  loop.fill(bytes);
  return bytes;
}

/** A random integer from 1 to `limit` - 1. */
export function randomBelow(loop: Pick<EventLoop, "fill">, limit: bigint): bigint {
  return (integerOf(randomBytes(loop, bytesOfInteger(limit).length + 8)) % (limit - 1n)) + 1n;
}

/** Undefined if the two have a common factor. */
export function inverse(value: bigint, modulus: bigint): bigint | undefined {
  let [remainder, next, factor, nextFactor] = [value, modulus, 1n, 0n];
  while (next !== 0n) {
    const quotient = remainder / next;
    [remainder, next] = [next, remainder - quotient * next];
    [factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
  }
  return remainder === 1n ? ((factor % modulus) + modulus) % modulus : undefined;
}
