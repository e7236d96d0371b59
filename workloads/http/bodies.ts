/** Encodes the bodies of requests and decodes those of responses, so that no value changes unnoticed. */
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { typeOf } from "../../checkers/properties/values.ts";
import type { Json } from "../../core/history/op.ts";
import { decodeText } from "../../core/runtime/text.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parseWithLongIntegers } from "../long-integers.ts";
import { overLimit, requireRoomToParse } from "../reply-limits.ts";
import type { HttpResponse } from "./protocol.ts";

/** `JSON.stringify` would send these as `{}`. */
const UNSENDABLE: readonly string[] = ["Map", "FormData", "Blob", "File", "ArrayBuffer", "Promise"];

/** Throws UsageError. */
export function encoded(body: unknown): { readonly content?: string | Uint8Array; readonly type?: string } {
  if (body === undefined) return {};
  if (body instanceof Uint8Array) return { content: body, type: "application/octet-stream" };
  if (body instanceof URLSearchParams)
    return { content: String(body), type: "application/x-www-form-urlencoded" };
  const content = JSON.stringify(body, sendable).replace(/\{"\$BigInt":"(-?\d+)"\}/g, "$1");
  return { content, type: "application/json" };
}

function sendable(this: { readonly [key: string]: unknown }, key: string, part: unknown): unknown {
  // `part` is the result of `toJSON`, which vega-lite gives every Set.
  if (typeOf(this[key]) === "Set") return [...(this[key] as Set<unknown>)];
  if (UNSENDABLE.includes(typeOf(part)))
    throw new UsageError(
      `http: a body cannot hold this ${typeOf(part)}; send plain data, bytes or URLSearchParams`,
    );
  return typeof part === "bigint" ? { $BigInt: String(part) } : part;
}

/**
 * Parses JSON whatever the content type: many small servers send none, or a guessed one. Throws if the body is corrupt,
 * and UsageError, which calls it `what`, if it is too large.
 */
export function bodyOf(what: string, bytes: Buffer, headers: HttpResponse["headers"], limit: number): Json {
  let plain: Buffer;
  try {
    plain = decompressed(bytes, String(headers["content-encoding"]), { maxOutputLength: limit });
  } catch (error) {
    throw Object(error).code === "ERR_BUFFER_TOO_LARGE"
      ? overLimit(`${what}, once decompressed,`, limit)
      : error;
  }
  requireRoomToParse(what, plain);
  const text = decodeText(plain);
  // A hexadecimal id such as 12e45 only looks like a number.
  if (/^\d+e\d+\s*$/i.test(text) && !String(headers["content-type"]).includes("json")) return text;
  try {
    return text === ""
      ? null
      : parseWithLongIntegers(text, (digits) => (isRound(digits) ? digits : `"${digits}"`));
  } catch {
    return text;
  }
}

/** A round number that a double holds exactly, such as 10^18, is a quantity rather than an id. */
function isRound(digits: string): boolean {
  const number = Number(digits);
  return digits.endsWith("000000") && String(number) === digits && BigInt(number) === BigInt(digits);
}

function decompressed(bytes: Buffer, encoding: string, options: { maxOutputLength: number }): Buffer {
  if (bytes.length === 0) return bytes;
  if (encoding === "br") return brotliDecompressSync(bytes, options);
  return encoding === "gzip" || encoding === "deflate" ? unzipSync(bytes, options) : bytes;
}
