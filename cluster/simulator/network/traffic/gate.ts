/** What is to happen at certain bytes of one direction of a connection, when they arrive. */

interface Replacement {
  readonly kind: "replace";
  length: number;
  readonly bytes: Buffer;
  /** Called when the last of the replaced bytes has arrived. */
  readonly done?: () => void;
}

/** `at` counts the bytes that the sender has written before. */
export type Mark = { readonly at: number } & (
  | { readonly kind: "lose" | "split" | "cut" }
  | { readonly kind: "hold"; isReached?: boolean }
  | Replacement
);

export const NOTHING: Buffer = Buffer.alloc(0);

export class Gate {
  /** How many of the sender's bytes have arrived. */
  passed = 0;
  /** The bytes before this one had reached a paused receiver's host when the connection was dropped. */
  buffered = 0;
  readonly #marks: Mark[] = [];

  get hasBuffered(): boolean {
    return this.passed < this.buffered;
  }

  add(mark: Mark): void {
    this.#marks.push(mark);
    // A reply that is replaced can still be lost or held.
    const rank = ({ at, kind }: Mark): number => 2 * at + Number(kind === "replace");
    this.#marks.sort((a, b) => rank(a) - rank(b));
  }

  remove(mark: Mark): void {
    const index = this.#marks.indexOf(mark);
    if (index >= 0) this.#marks.splice(index, 1);
  }

  /** What stops the next `length` bytes; or how many of them go on, and what arrives in their place. */
  pass(
    length: number,
  ): Exclude<Mark["kind"], "replace"> | { readonly count: number; readonly instead?: Buffer } {
    const [mark] = this.#marks;
    if (mark === undefined || mark.at > this.passed) {
      const count = Math.min(length, (mark?.at ?? Infinity) - this.passed);
      this.passed += count;
      return { count };
    }
    if (mark.kind !== "replace") {
      if (mark.kind === "hold") mark.isReached = true;
      else this.#marks.shift();
      return mark.kind;
    }
    const count = Math.min(length, mark.length);
    this.passed += count;
    mark.length -= count;
    if (mark.length > 0) return { count, instead: NOTHING };
    this.#marks.shift();
    mark.done?.();
    return { count, instead: mark.bytes };
  }
}
