/** The writes of one run, which give each event its revision: a store need not have any. */
import type { Outcome } from "../../../core/history/op.ts";

export interface Write {
  /** How many writes had begun before it. */
  readonly serial: number;
  readonly key: string;
  outcome: Outcome["type"] | "pending";
  /** The store's; or else its place among the writes, which is right as long as those of a key do not overlap. */
  revision: number;
}

export class Writes {
  /** Whether a write returns the store's revision. */
  hasRevisions = false;
  /** By revision, what a watch gave with the event to resume after it. */
  readonly cursors = new Map<number, unknown>();
  readonly #byValue = new Map<number, Write>();
  readonly #last = new Map<string, Write>();
  #revision = 0;

  get count(): number {
    return this.#byValue.size;
  }

  of(value: number): Write | undefined {
    return this.#byValue.get(value);
  }

  /** Returns the reason instead if its event could not be checked, which only a script can bring about. */
  begin(key: string, value: number): Write | string {
    if (!Number.isSafeInteger(value) || this.#byValue.has(value)) return "each value must be a new integer";
    if (!this.hasRevisions && this.#last.get(key)?.outcome === "pending")
      return "another write to the key is in progress";
    const write: Write = { serial: this.count, key, outcome: "pending", revision: this.number(value) };
    this.#byValue.set(value, write);
    this.#last.set(key, write);
    return write;
  }

  /** The next revision. It is `wanted` if possible, so that it stays when the shrinker removes other writes. */
  number(wanted = 0): number {
    this.#revision = Math.max(wanted, this.#revision + 1);
    return this.#revision;
  }

  /** The least revision among the acknowledged writes to a key from this serial on. */
  firstSince(serial: number, key: string): number {
    let first = Infinity;
    for (const write of this.#byValue.values())
      if (write.serial >= serial && write.key === key && write.outcome === "ok")
        first = Math.min(first, write.revision);
    return first;
  }
}
