/** Cuts a stream of bytes into frames, each of which has a header that says how long its payload is. */

const NOTHING = Buffer.alloc(0);

export class Framer<Head extends { readonly length: number }> {
  /** Bytes that have come, and are in no frame that was taken. */
  buffered = 0;
  readonly #headerBytes: number;
  readonly #readHead: (bytes: Buffer, at: number) => Head;
  #bytes: Buffer = NOTHING;
  #at = 0;
  /** What has come after `#bytes`. A large payload comes in many chunks, which are joined only once. */
  readonly #chunks: Buffer[] = [];
  #head: Head | undefined;

  /** `readHead` gets each header as soon as it is whole, so it can throw before too long a payload is kept. */
  constructor(headerBytes: number, readHead: (bytes: Buffer, at: number) => Head) {
    this.#headerBytes = headerBytes;
    this.#readHead = readHead;
  }

  push(chunk: Buffer): void {
    if (this.buffered === 0) this.#bytes = chunk;
    else this.#chunks.push(chunk);
    this.buffered += chunk.length;
  }

  /** The next frame, if it is whole. Its payload may be a part of a chunk. */
  next(): { readonly head: Head; readonly payload: Buffer } | undefined {
    if (!this.#gather(this.#headerBytes)) return undefined;
    this.#head ??= this.#readHead(this.#bytes, this.#at);
    const head = this.#head;
    const size = this.#headerBytes + head.length;
    if (!this.#gather(size)) return undefined;
    const payload = this.#bytes.subarray(this.#at + this.#headerBytes, this.#at + size);
    this.#head = undefined;
    this.buffered -= size;
    this.#at = this.buffered === 0 ? 0 : this.#at + size;
    if (this.buffered === 0) this.#bytes = NOTHING;
    return { head, payload };
  }

  /** Whether so many bytes have come. They then lie in `#bytes`. */
  #gather(size: number): boolean {
    if (this.buffered < size) return false;
    if (this.#at + size <= this.#bytes.length) return true;
    this.#bytes = Buffer.concat([this.#bytes.subarray(this.#at), ...this.#chunks.splice(0)]);
    this.#at = 0;
    return true;
  }
}
