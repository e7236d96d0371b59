/**
 * The live area: the last rows of a terminal, which are redrawn in place. The main thread and the painter's thread share
 * its state, and take turns at the terminal.
 *
 * The cursor rests at the start of the area. So whoever writes next, even another process, writes over the area and not
 * below it, and erasing the area needs no count of its rows.
 */
import { writeSync } from "node:fs";
import { withoutSecrets } from "../../../../core/secrets/declared.ts";

const STDERR = 2;
/** It steps aside before it erases downwards, since tmux saves a screen that is erased from its first cell. */
const ERASE = "\r\u001b[K\u001b[C\u001b[J\r";
/** While wrapping is off, a row of wide characters cannot take two rows. */
const WRAPPING = { off: "\u001b[?7l", on: "\u001b[?7h" };
const TEXT_BYTES = 16_384;
/** No thread waits longer for its turn, so that a painter that has died cannot stop the command. */
const PATIENCE_MS = 1_000;

/** The shared numbers. `isShown` and `isHeld` are 0 or 1, and `writes` counts the command's own writes. */
const FIELDS = ["lock", "isShown", "isHeld", "writes", "columns", "rows", "length"] as const;
type Field = Exclude<(typeof FIELDS)[number], "lock">;

export class Screen {
  readonly memory: SharedArrayBuffer;
  readonly #numbers: Int32Array;
  readonly #bytes: Buffer;

  constructor(memory = new SharedArrayBuffer(4 * FIELDS.length + TEXT_BYTES)) {
    this.memory = memory;
    this.#numbers = new Int32Array(memory, 0, FIELDS.length);
    this.#bytes = Buffer.from(memory, 4 * FIELDS.length);
  }

  /** Does the work while the other thread leaves the terminal and the shared state alone. */
  exclusively<Result>(work: () => Result): Result {
    while (Atomics.compareExchange(this.#numbers, 0, 0, 1) !== 0)
      if (Atomics.wait(this.#numbers, 0, 1, PATIENCE_MS) === "timed-out") break;
    try {
      return work();
    } finally {
      Atomics.store(this.#numbers, 0, 0);
      Atomics.notify(this.#numbers, 0);
    }
  }

  get(field: Field): number {
    return Atomics.load(this.#numbers, FIELDS.indexOf(field));
  }

  set(field: Field, value: number): void {
    Atomics.store(this.#numbers, FIELDS.indexOf(field), value);
  }

  /** The lines that the area is to show, joined by line breaks. */
  get text(): string {
    return this.#bytes.toString("utf8", 0, this.get("length"));
  }

  set text(text: string) {
    this.set("length", this.#bytes.write(withoutSecrets(text)));
  }

  draw(rows: readonly string[]): void {
    const up = rows.length > 1 ? `\u001b[${rows.length - 1}A` : "";
    write(`${ERASE}${WRAPPING.off}${rows.join("\r\n")}${WRAPPING.on}${up}\r`);
    this.set("isShown", 1);
  }

  erase(): void {
    if (this.get("isShown")) write(ERASE);
    this.set("isShown", 0);
  }
}

function write(text: string): void {
  try {
    writeSync(STDERR, text);
  } catch {
    // The terminal has gone, which must not end the command.
  }
}
