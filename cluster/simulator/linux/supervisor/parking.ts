/**
 * For its most frequent calls, a thread of Go stops in clock.c, at a call without effect. Its real call, the result and epoll's events
 * pass through shared memory, which saves four of the six system calls that the tracer makes for a stop.
 */
import { SHARED, theHost } from "./host.ts";

/** The number of that call, which Linux does not have. */
export const PARK = 1_000;
/** The ints of `struct parking`, and its room for bytes. */
const [IS_PARKED, LENGTH, BYTES, ROOM] = [54, 55, 56, 512];

export class Parking {
  readonly #host = theHost();
  readonly #ints = new Int32Array(this.#host.shared.buffer, SHARED.parking, BYTES);
  /** Only those of the call are set, as they would be at the program's own `syscall` instruction. */
  readonly registers = this.#ints.subarray(0, IS_PARKED);

  /** Whether the last move has ended there. */
  get isReached(): boolean {
    return this.#ints[IS_PARKED] !== 0;
  }

  /** Before a move. The thread will copy so many of the bytes that were left for it. */
  open(length: number): void {
    this.#ints[IS_PARKED] = 0;
    this.#ints[LENGTH] = length;
  }

  /** Leaves bytes for the address in the call's second argument, if they fit. */
  leave(bytes: Uint8Array): boolean {
    if (bytes.length <= ROOM) this.#host.shared.set(bytes, SHARED.parking + 4 * BYTES);
    return bytes.length <= ROOM;
  }

  left(length: number): Uint8Array {
    const start = SHARED.parking + 4 * BYTES;
    return this.#host.shared.subarray(start, start + length);
  }
}
