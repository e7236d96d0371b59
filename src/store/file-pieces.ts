/** The bytes of a file or of standard input, a piece at a time: unpacked if they are gzip, and as UTF-8. */
import { constants } from "node:buffer";
import { closeSync, openSync, readFileSync, readSync, statSync } from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { FormatError } from "../../core/history/formats/text-source.ts";
import { hasRoomFor, TOO_LARGE } from "../../core/runtime/heap.ts";
import { UsageError } from "../../core/usage-error.ts";
import { gunzipped, PIPE_IT } from "./gunzip.ts";

/** Small enough for the caches of a processor: twice as fast as a megabyte. */
const PIECE = 1 << 16;
const NEWLINE = 10;
/** The size limit for CSV, which is slow to parse, and for gzip, which may unpack to a thousand times its size. */
export const MOST_BYTES = 1 << 30;

const GZIP = "1f8b";
/** The magic bytes of files that cannot be read, each with its remedy. */
const UNREADABLE: readonly (readonly [mark: string, remedy: string])[] = [
  ["504b0304", "is a zip archive or a spreadsheet; unpack it, or save it as CSV"],
  ["28b52ffd", "is packed with zstd; pipe it in: zstd -dc FILE | faultline check -"],
  ["fd377a58", "is packed with xz; pipe it in: xz -dc FILE | faultline check -"],
  ["425a68", "is packed with bzip2; pipe it in: bzip2 -dc FILE | faultline check -"],
  ["4a455053454e", "is Jepsen's binary test file; check the history.edn or history.txt beside it"],
];

export function isStandardInput(path: string): boolean {
  return path === "-" || path === "/dev/stdin";
}

/** A piece is valid until the next one is requested. Throws FormatError and UsageError. */
export function* piecesOf(path: string): Generator<Uint8Array> {
  let count = 0;
  for (const piece of streamedPieces(path)) {
    if (++count % 16 === 0) requireHeap();
    yield piece;
  }
}

/** Like `piecesOf`, for a reader that keeps nothing, and so may continue in a heap that is nearly full. */
export function streamedPieces(path: string): Generator<Uint8Array> {
  return decoded(path, rawPieces(path));
}

export function* textOf(pieces: Iterable<Uint8Array>): Generator<string> {
  const decoder = new StringDecoder("utf8");
  for (const piece of pieces) yield decoder.write(piece as Buffer);
  yield decoder.end();
}

/** Returns at least the first `length` bytes, if there are that many, and an iterator that still yields all pieces. */
export function peek(
  pieces: Generator<Uint8Array>,
  length: number,
): { readonly head: Buffer; readonly all: Generator<Uint8Array> } {
  const taken: Buffer[] = [];
  for (let size = 0; size < length;) {
    const next = pieces.next();
    if (next.done === true) break;
    taken.push(Buffer.from(next.value));
    size += next.value.length;
  }
  const head = Buffer.concat(taken);
  return { head, all: chained(head, pieces) };
}

/** The same pieces. Throws FormatError with `excess` after a gibibyte, or at once if they are known to have more. */
export function* limited(pieces: Iterable<Uint8Array>, excess: string, known = 0): Generator<Uint8Array> {
  let size = 0;
  for (const piece of pieces) {
    size += piece.length;
    if (Math.max(size, known) > MOST_BYTES) throw new FormatError(excess);
    yield piece;
  }
}

/** Undefined for what can be read only once, such as a pipe. */
export function sizeOf(path: string): number | undefined {
  const found = isStandardInput(path) || path.startsWith("/dev/fd/") ? undefined : statSync(path);
  return found?.isFile() ? found.size : undefined;
}

/** Throws UsageError unless the heap has room for the text, and for what the caller makes of it. */
export function wholeText(path: string, heapPerByte = 4): string {
  const size = sizeOf(path) ?? 0;
  if (size > constants.MAX_STRING_LENGTH)
    throw new UsageError(`${path}: is larger than 512 MiB, the limit for such a file`);
  if (size > 16 * PIECE && !hasRoomFor(heapPerByte * size)) throw new UsageError(`${path}: ${TOO_LARGE}`);
  return readFileSync(path, "utf8");
}

function* chained(head: Uint8Array, rest: Iterable<Uint8Array>): Generator<Uint8Array> {
  yield head;
  yield* rest;
}

function* decoded(path: string, raw: Generator<Uint8Array>, packed = false): Generator<Uint8Array> {
  const { head, all } = peek(raw, 8);
  const mark = head.toString("hex", 0, 8);
  const encoding = getBOMEncoding(head);
  const remedy = UNREADABLE.find(([start]) => mark.startsWith(start))?.[1];
  if (remedy !== undefined) throw new FormatError(remedy);
  if (mark.startsWith(GZIP) && !packed) yield* decoded(path, unpacked(path, all), true);
  else if (head.toString("latin1", 257, 262) === "ustar")
    throw new FormatError("is a tar archive; unpack it");
  else if (encoding !== null) {
    const decoder = new TextDecoder(encoding);
    for (const piece of all) yield Buffer.from(decoder.decode(piece, { stream: true }));
  } else yield* all;
}

/** A file is unpacked twice, so that nothing is kept of one that is damaged or too large. */
function unpacked(path: string, pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
  const unpack = (packed: Iterable<Uint8Array>): Generator<Uint8Array> =>
    limited(gunzipped(packed, PIECE), `unpacks to more than 1 GiB; ${PIPE_IT}`);
  if (sizeOf(path) !== undefined) for (const _ of unpack(rawPieces(path)));
  return unpack(pieces);
}

/** A piece ends with a line if it can: what need not be joined with the piece before is much faster to scan. */
function* rawPieces(path: string): Generator<Uint8Array> {
  const descriptor = isStandardInput(path) ? 0 : accessing(path, () => openSync(path, "r"));
  try {
    const bytes = Buffer.allocUnsafe(PIECE);
    let held = 0;
    for (;;) {
      const read = accessing(path, () => readSync(descriptor, bytes, held, PIECE - held, null));
      if (read === 0) break;
      held += read;
      const newline = bytes.lastIndexOf(NEWLINE, held - 1);
      const cut = newline < 0 ? held : newline + 1;
      yield bytes.subarray(0, cut);
      bytes.copyWithin(0, cut, held);
      held -= cut;
    }
    yield bytes.subarray(0, held);
  } finally {
    if (descriptor !== 0) closeSync(descriptor);
  }
}

function accessing(path: string, access: () => number): number {
  for (;;) {
    try {
      return access();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // On Windows, the end of a pipe is an error.
      if (code === "EOF") return 0;
      if (code !== "EAGAIN") throw new UsageError(`${path}: cannot be read (${code})`);
      // A pipe that does not block has nothing yet.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    }
  }
}

/** Throws FormatError if the heap is nearly full. */
export function requireHeap(): void {
  if (!hasRoomFor(0)) throw new FormatError(TOO_LARGE);
}
