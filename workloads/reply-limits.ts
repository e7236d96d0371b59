/**
 * Bounds what the system's replies may take of the tester's memory. A run that exceeds a bound is refused, since a
 * verdict on a truncated value could be wrong.
 */
import { hasRoomFor, heapLimit, MEGABYTE, TOO_LARGE } from "../core/runtime/heap.ts";
import { UsageError } from "../core/usage-error.ts";

/** The default of `maxReplyBytes`, and its highest value: V8 has no longer strings than twice that. */
export const REPLY_BYTES = { usual: 16 * MEGABYTE, most: 256 * MEGABYTE };
/** About how many bytes of the heap an object, a field or an item takes. */
const PART = 48;
/** The share of the heap for a run's results. Checkers and reports make several copies of them. */
const SHARE_OF_RESULTS = 1 / 8;

export function overLimit(what: string, maxReplyBytes: number): UsageError {
  return new UsageError(
    `${what} is over the limit of ${maxReplyBytes} bytes; request less, or raise maxReplyBytes in defineWorkload or in the options of http`,
  );
}

/** Throws UsageError unless the heap has room for the text of `bytes`, and for what JSON makes of it. */
export function requireRoomToParse(what: string, bytes: Uint8Array): void {
  if (bytes.length < MEGABYTE / 16) return;
  // Commas, and opening brackets and braces.
  let parts = 0;
  for (let i = 0; i < bytes.length; i++)
    if (bytes[i] === 0x2c || ((bytes[i] as number) | 0x20) === 0x7b) parts++;
  if (!hasRoomFor(4 * bytes.length + 2 * PART * parts)) throw new UsageError(`${what} ${TOO_LARGE}`);
}

/** The results and errors that the history of one run holds. */
export class ResultBudget {
  readonly #maxReplyBytes: number;
  #kept = 0;

  constructor(maxReplyBytes: number) {
    this.#maxReplyBytes = maxReplyBytes;
  }

  /** The rest is for the operations in progress, and for the final reads. */
  get isFull(): boolean {
    return this.#kept > 0.9 * SHARE_OF_RESULTS * heapLimit;
  }

  /** Returns a function to call with each part of one result, before it is copied. It throws UsageError. */
  meter(): (part: unknown) => void {
    let bytes = 0;
    this.#keep(0, true);
    return (part) => {
      const size = sizeOf(part);
      bytes += size;
      if (bytes > this.#maxReplyBytes) throw overLimit("its result", this.#maxReplyBytes);
      // The history holds bytes in hexadecimal.
      this.#keep(ArrayBuffer.isView(part) ? 2 * size : size + (typeof part === "object" ? PART : PART / 4));
    };
  }

  /** Throws UsageError. */
  keepError(error: string): void {
    this.#keep(error.length, true);
  }

  /** The heap itself is `measured` too, since a slice of a string keeps the whole string alive. */
  #keep(bytes: number, measured = false): void {
    this.#kept += bytes;
    if (this.#kept > SHARE_OF_RESULTS * heapLimit || (measured && !hasRoomFor(0)))
      throw new UsageError(
        `the history keeps each result, and ${TOO_LARGE}, or return less (a length or a hash), or shorten the run`,
      );
  }
}

/** At most the bytes that a part takes in JSON, without the parts in it. */
function sizeOf(part: unknown): number {
  if (typeof part === "string") return part.length;
  if (ArrayBuffer.isView(part)) return part.byteLength;
  const isRecord = typeof part === "object" && part !== null && !Array.isArray(part);
  return isRecord ? Object.keys(part).reduce((sum, name) => sum + name.length, 1) : 1;
}
