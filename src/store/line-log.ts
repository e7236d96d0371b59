/** A file that grows line by line, and whose writer may be killed at any moment. It may be larger than memory. */
import {
  appendFileSync,
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readSync,
  statSync,
  truncateSync,
} from "node:fs";
import { unlessThrown } from "../../core/attempt.ts";
import { UsageError } from "../../core/usage-error.ts";

const PIECE_BYTES = 1 << 20;

export class LineLog {
  readonly #file: string;
  #endsWhole = false;

  constructor(file: string) {
    this.#file = file;
  }

  /** Yields the result of `read` for each line; `source` is the file and line number. A truncated last line is left out. */
  *read<T>(read: (line: string, source: string) => T): Generator<T> {
    let number = 0;
    for (const bytes of this.#wholeLines()) {
      const line = bytes.toString("utf8");
      number++;
      if (line.trim() !== "") yield read(line, `${this.#file}:${number}`);
    }
  }

  /** `line` ends with its line break. Throws UsageError if the file is a link: its directory may have come from somebody else. */
  append(line: string): void {
    if (!this.#endsWhole) this.#dropTornLine();
    // A write that fails may leave a part of its line.
    this.#endsWhole = false;
    appendFileSync(this.#file, line);
    this.#endsWhole = true;
  }

  #dropTornLine(): void {
    const found = lstatSync(this.#file, { throwIfNoEntry: false });
    if (found === undefined) return;
    if (!found.isFile())
      throw new UsageError(
        `${this.#file}: is no regular file, so it is not written to; put a copy in its place`,
      );
    let [length, isEnded] = [0, true];
    for (const line of this.#wholeLines()) [length, isEnded] = [length + line.length, line.includes("\n")];
    truncateSync(this.#file, length);
    if (!isEnded) appendFileSync(this.#file, "\n");
  }

  /** Yields each line with its line break, except for a last line that is torn. */
  *#wholeLines(): Generator<Buffer> {
    if (!existsSync(this.#file)) return;
    // Opening a pipe would wait for ever.
    if (!statSync(this.#file).isFile()) throw new UsageError(`${this.#file}: is no regular file`);
    const descriptor = openSync(this.#file, "r");
    try {
      const piece = Buffer.allocUnsafe(PIECE_BYTES);
      let rest = Buffer.alloc(0);
      for (let length = readSync(descriptor, piece); length > 0; length = readSync(descriptor, piece)) {
        rest = Buffer.concat([rest, piece.subarray(0, length)]);
        for (let end = rest.indexOf("\n") + 1; end > 0; end = rest.indexOf("\n") + 1) {
          yield rest.subarray(0, end);
          rest = rest.subarray(end);
        }
      }
      if (rest.length > 0 && !isTorn(rest.toString())) yield rest;
    } finally {
      closeSync(descriptor);
    }
  }
}

/**
 * Whether a last line without a line break is what a crash leaves: the start of an object, or zeros. An editor may
 * instead have dropped the break after a whole line, and any other text is damage that the reader has to report.
 */
function isTorn(line: string): boolean {
  return /^[{\0][^\r]*$/.test(line) && unlessThrown(() => JSON.parse(line)) === undefined;
}
