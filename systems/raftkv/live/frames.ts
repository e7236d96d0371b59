/** Messages on a byte stream: length, CRC-32, payload. TCP's own checksum is too weak for a store to rest on. */

import { crc32 } from "../../../core/runtime/crc32.ts";
import { Framer } from "../../../protocols/wire/framer.ts";
import { getU32, putU32 } from "../node/bytes.ts";

const HEADER_BYTES = 8;

/** The stream is not one of ours, or was damaged on its way. */
class FrameError extends Error {
  override readonly name = "FrameError";
}

/** Header and payload. An empty payload is a sign of life. */
export function frameOf(payload: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + payload.length);
  putU32(bytes, 0, payload.length);
  putU32(bytes, 4, crc32(payload));
  bytes.set(payload, HEADER_BYTES);
  return bytes;
}

export class FrameReader {
  /** Bytes that a payload has at most. */
  limit: number;
  readonly #framer = new Framer(HEADER_BYTES, (bytes, at) => {
    const length = getU32(bytes, at);
    if (length > this.limit) throw new FrameError(`a message of ${length} bytes, above ${this.limit}`);
    return { length, checksum: getU32(bytes, at + 4) };
  });

  constructor(limit: number) {
    this.limit = limit;
  }

  /** Payloads that `chunk` completes, oldest first, without the empty ones. Throws FrameError. */
  *push(chunk: Buffer): Generator<Uint8Array> {
    this.#framer.push(chunk);
    for (let frame = this.#framer.next(); frame; frame = this.#framer.next()) {
      if (crc32(frame.payload) !== frame.head.checksum)
        throw new FrameError("a message with a wrong checksum");
      if (frame.payload.length > 0) yield frame.payload;
    }
  }
}
