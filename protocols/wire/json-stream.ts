/**
 * Finds the JSON objects in a stream of bytes. What lies between them is skipped, so it does not matter whether they are
 * framed by newlines, by lengths or not at all.
 */

const [OPEN, CLOSE, QUOTE, BACKSLASH, SPACE] = [0x7b, 0x7d, 0x22, 0x5c, 0x20];
const BLANKS: readonly number[] = [SPACE, 0x09, 0x0a, 0x0d];

export class JsonStream {
  /** How many bytes the first object had. */
  firstLength: number | undefined;
  /** The earlier pieces of the object that is being read. */
  #pieces: Buffer[] = [];
  #depth = 0;
  /** "brace": a name has to follow, or else the brace was a byte of a length. */
  #place: "between" | "brace" | "object" | "string" | "escape" = "between";

  /** Whether it is within no object. */
  get isIdle(): boolean {
    return this.#place === "between";
  }

  /** Returns the objects that `bytes` complete, with undefined for each that is malformed. */
  push(bytes: Buffer): (object | undefined)[] {
    const found: (object | undefined)[] = [];
    let start = 0;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at] as number;
      const place = this.#place;
      if (place === "between" || place === "brace") {
        if (byte === OPEN) [this.#place, this.#pieces, this.#depth, start] = ["brace", [], 1, at];
        else if (place === "brace" && !BLANKS.includes(byte))
          this.#place = byte === QUOTE ? "string" : "between";
      } else if (byte < SPACE && !BLANKS.includes(byte)) {
        this.#place = "between";
        found.push(undefined);
      } else if (place === "escape") this.#place = "string";
      else if (place === "string")
        this.#place = byte === QUOTE ? "object" : byte === BACKSLASH ? "escape" : place;
      else if (byte === QUOTE) this.#place = "string";
      else if (byte === OPEN) this.#depth++;
      else if (byte === CLOSE && --this.#depth === 0) {
        this.#place = "between";
        const whole = Buffer.concat([...this.#pieces.splice(0), bytes.subarray(start, at + 1)]);
        this.firstLength ??= whole.length;
        found.push(parsedJson(whole.toString()));
      }
    }
    if (this.#place !== "between") this.#pieces.push(Buffer.from(bytes.subarray(start)));
    return found;
  }
}

export function parsedJson(text: string): object | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
