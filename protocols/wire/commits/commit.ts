/** Where an SQL request commits, so that it can be held between its writes and its commit. */

/**
 * A statement that would commit by itself, as two parts. The server's replies to them are joined into the reply that the
 * statement alone would have got.
 */
export interface Split {
  /** What the server gets at first. It runs the statement, and leaves its transaction open. */
  readonly statement: Buffer;
  /** What commits that transaction, and leaves the session as the statement alone would. */
  readonly commit: Buffer;
  /** Whether the server has replied to the statement that no write is committed, as after an error. */
  readonly isVoid: boolean;
  /** Whether the server has run the statement, and its writes wait for the commit. */
  readonly isWaiting: boolean;
  /** Whether the joined reply was returned. */
  readonly isOver: boolean;
  /** Is given what the server writes, and returns what the caller gets. */
  join(written: Buffer): Buffer;
}

/** The request is itself the commit of writes that the server has confirmed, or it has to be split. */
export type Commit = "itself" | (() => Split);

/** Cuts what a server writes into frames. */
export class Frames {
  /** The bytes that are not taken yet. */
  rest: Buffer = Buffer.alloc(0);
  readonly #header: number;
  readonly #lengthOf: (header: Buffer) => number;

  constructor(header: number, lengthOf: (header: Buffer) => number) {
    this.#header = header;
    this.#lengthOf = lengthOf;
  }

  *of(written: Buffer): Generator<Buffer> {
    this.rest = Buffer.concat([this.rest, written]);
    while (this.rest.length >= this.#header && this.rest.length >= this.#lengthOf(this.rest)) {
      const frame = this.rest.subarray(0, this.#lengthOf(this.rest));
      this.rest = this.rest.subarray(frame.length);
      yield frame;
    }
  }
}
