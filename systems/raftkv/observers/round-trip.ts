/**
 * A state survives a snapshot. Few snapshots are ever read back, and fewer while a rare part of the state is there,
 * such as an alarm. So the state is encoded and decoded whenever a part is first seen, and again as the log grows.
 */
import { restore } from "../kv/restoration.ts";
import { type StateDigests, Store } from "../kv/store.ts";
import type { Index } from "../raft/message.ts";

const CHUNK_BYTES = 1 << 19;
/** Each part is checked again when the log has grown by this factor, so all checks cost about as much as the last. */
const GROWTH = 4;

export class RoundTrips {
  readonly #empty = new Store({ bug: "" }).digests();
  #index: Index = 0;
  /** Until when `#seen` holds. */
  #until: Index = 0;
  /** A bit for each part that has been checked. */
  #seen = 0;

  /** `store` has applied `index`. Why it does not survive, if it is due and does not. */
  check(index: Index, store: Store): string | undefined {
    if (index <= this.#index) return undefined;
    this.#index = index;
    if (index > this.#until) {
      this.#until = GROWTH * index;
      this.#seen = 0;
    }
    const parts = this.#partsOf(store);
    if ((parts & ~this.#seen) === 0) return undefined;
    this.#seen |= parts;
    try {
      restore(store.snapshot(CHUNK_BYTES), { bug: "" });
      return undefined;
    } catch (error) {
      return (error as Error).message;
    }
  }

  #partsOf(store: Store): number {
    const digests = store.digests();
    let parts = store.compactRevision > 0 ? 1 : 0;
    for (const part of Object.keys(digests) as (keyof StateDigests)[])
      parts = 2 * parts + (digests[part] === this.#empty[part] ? 0 : 1);
    return parts;
  }
}
