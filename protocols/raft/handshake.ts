/** What a node sends on a new connection before its first message of Raft. Only that may say which group it is for. */

const MOST_BYTES = 256;
const MOST_MESSAGES = 4;
/** By how many bytes the length of a frame may exceed that of its JSON. */
const MOST_OVERHEAD = 8;

export class Handshake {
  /** The words and other single bytes before the first frame of JSON. */
  words: readonly string[] = [];
  readonly messages: object[] = [];
  /** The first bytes, until the words are known. */
  #start: string | undefined = "";
  #isOver = false;

  /** Takes the next bytes on plain TCP. `length` is that of the first JSON object, once that is complete. */
  push(bytes: Buffer, length: number | undefined): void {
    if (this.#start === undefined) return;
    this.#start += bytes.toString("latin1", 0, MOST_BYTES - this.#start.length);
    if (length === undefined) return;
    this.words = beforeLength(this.#start.replace(/\{\s*".*/s, ""), length).match(/[\w.-]+|./gs) ?? [];
    this.#start = undefined;
  }

  /** Takes a message that is none of Raft's. */
  add(message: object): void {
    if (!this.#isOver && this.messages.length < MOST_MESSAGES) this.messages.push(message);
  }

  end(): void {
    this.#isOver = true;
  }
}

/** Cuts a text off where it gives the length of a frame: as a varint, in either order of bytes, or in digits. */
function beforeLength(text: string, length: number): string {
  const { fromCharCode: bytes } = String;
  for (let size = length; size <= length + MOST_OVERHEAD; size++) {
    const [high, low] = [(size >> 8) & 0xff, size & 0xff];
    const varint = size < 0x80 ? bytes(size) : bytes(low | 0x80, size >> 7);
    const forms = [bytes(low, high, 0, 0), bytes(high, low), bytes(low, high), String(size)];
    const form = forms.find((each) => text.includes(each)) ?? (text.endsWith(varint) ? varint : undefined);
    if (form !== undefined) return text.slice(0, text.lastIndexOf(form));
  }
  return text;
}
