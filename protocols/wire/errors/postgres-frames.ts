/** The frames and the statements of PostgreSQL, as far as its errors need them. */

export function frameOf(type: string, body = ""): Buffer {
  const frame = Buffer.from(`${type}\0\0\0\0${body}`);
  frame.writeInt32BE(frame.length - 1, 1);
  return frame;
}

export function typeOf(frame: Buffer): string {
  return frame.toString("latin1", 0, 1);
}

export function queryOf(sql: string): Buffer {
  return frameOf("Q", `${sql}\0`);
}

/** Quoted names, strings and comments, each of which may hold the others' delimiters. */
const NOT_CODE =
  /"[^"]*"|\be'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|\$([a-z_]\w*|)\$.*?\$\1\$|--[^\n]*|\/\*.*?\*\//gs;
/** Plain names, and the names and values of settings. */
const MATTERS =
  /^("[\w.]*"|'(serializable|repeatable read|read \w+|on|off|true|false|\w+_(read_only|standby|isolation))')$/;

/** The code of `sql` in lower case, with blanks in place of the rest, so that all positions stay. */
export function codeOf(sql: string): string {
  return sql
    .replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
    .replace(NOT_CODE, (text) => (MATTERS.test(text) ? text : " ".repeat(text.length)));
}

/** The code of each statement, and where it starts in `sql`. */
export function statementsIn(sql: string): { readonly code: string; readonly start: number }[] {
  return [...codeOf(sql).matchAll(/[^;]+/g)]
    .map(({ 0: text, index: start }) => ({ code: text.replace(/\s+/g, " ").trim(), start }))
    .filter(({ code }) => code !== "");
}

const COLUMN = "sent_by_faultline";
/** The RowDescription of that one column, without the 18 bytes about its type. */
const MARKER = frameOf("T", `\0\x01${COLUMN}\0${"\0".repeat(18)}`).subarray(0, -18);
const READY = frameOf("Z", "I");

/** Requests whose replies the caller must not see. A query with a known reply stands on either side of them. */
export class Asides {
  #isUsed = false;
  #withheld: Buffer = Buffer.alloc(0);

  /** The `frames` have to leave the session outside of a transaction. */
  of(...frames: readonly Buffer[]): Buffer {
    this.#isUsed = true;
    const marker = queryOf(`select 1 as ${COLUMN}`);
    // Flush makes the marker's reply begin a write.
    return Buffer.concat([frameOf("H"), marker, ...frames, marker]);
  }

  /** Removes the replies from what the server writes. `kept` says what remains of each, such as a notification. */
  hide(written: Buffer, kept: (frame: Buffer) => Buffer | undefined): Buffer {
    if (!this.#isUsed) return written;
    const bytes = Buffer.concat([this.#withheld, written]);
    const first = bytes.indexOf(MARKER);
    if (first < 0) return bytes;
    const second = bytes.indexOf(MARKER, first + 1);
    const end = second < 0 ? -1 : bytes.indexOf(READY, second);
    const parts: Buffer[] = [bytes.subarray(0, first)];
    this.#withheld = bytes.subarray(end < 0 ? first : bytes.length);
    if (end < 0) return Buffer.concat(parts);
    for (let at = first; at < end;) {
      const frame = bytes.subarray(at, at + 1 + bytes.readUInt32BE(at + 1));
      parts.push(kept(frame) ?? frame.subarray(0, 0));
      at += frame.length;
    }
    return Buffer.concat([...parts, this.hide(bytes.subarray(end + READY.length), kept)]);
  }
}
