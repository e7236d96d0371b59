/** Unpacks gzip synchronously, a piece at a time. Node's public API does only one or the other. */
import { constants, createGunzip, type Gunzip } from "node:zlib";
import { FormatError } from "../../core/history/formats/text-source.ts";

type Span = [bytes: Uint8Array, offset: number, length: number];

/** What `gunzipSync` uses of a stream. */
interface Engine extends Gunzip {
  readonly _handle: { writeSync(flush: number, ...spans: [...Span, ...Span]): void };
  /** What the last write has left of its output and of its input. */
  readonly _writeState: readonly [number, number];
}

/** A piece has at most `size` bytes, and is valid until the next one is requested. Throws FormatError. */
export function* gunzipped(pieces: Iterable<Uint8Array>, size: number): Generator<Uint8Array> {
  const engine = createGunzip().on("error", () => {}) as Engine;
  const output = Buffer.allocUnsafe(size);
  function* write(input: Uint8Array, flush: number): Generator<Uint8Array> {
    for (let [room, left] = [0, input.length]; room === 0;) {
      engine._handle.writeSync(flush, input, input.length - left, left, output, 0, size);
      if (engine.errored) throw new FormatError(`is damaged gzip (${engine.errored.message}); ${PIPE_IT}`);
      [room, left] = engine._writeState;
      if (room < size) yield output.subarray(0, size - room);
    }
  }
  try {
    for (const piece of pieces) yield* write(piece, constants.Z_NO_FLUSH);
    yield* write(Buffer.alloc(0), constants.Z_FINISH);
  } finally {
    engine.destroy();
  }
}

export const PIPE_IT = "pipe it in: gzip -dc FILE | faultline check -";
