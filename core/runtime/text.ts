/** Turns the bytes of a file or a response into text. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

/**
 * Reads UTF-8, or the UTF-16 that Windows tools write with a byte order mark. The text has no such mark. An invalid byte
 * becomes U+FFFD, or with `fatal` throws a TypeError.
 */
export function decodeText(bytes: Uint8Array, options?: { readonly fatal: boolean }): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", options).decode(bytes);
}
