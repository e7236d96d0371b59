/** What is known of the next calls of a process, in the layout of `struct sure` in shared.h. */

/** How many calls a thread may make without a stop, and how many bytes they may write in all. */
export const [EARLY_CALLS, EARLY_BYTES] = [8, 32 * 1024];
/**
 * A TCP socket takes the usual options, and a roomy one also `EARLY_BYTES` at once. A write to a plain file waits for no
 * sync, so Linux alone decides it.
 */
export const [UNSURE, TCP_SOCKET, ROOMY_SOCKET, PLAIN_FILE] = [0, 1, 2, 3];
const [DESCRIPTORS, SLEEPERS] = [256, 16];
export const SURE_BYTES = DESCRIPTORS + 8 * SLEEPERS;

export class Sure {
  readonly bytes = new Uint8Array(SURE_BYTES);
  /** By descriptor. A write raises an entry, and whatever may fail or block the next one clears it. */
  readonly kinds = this.bytes.subarray(0, DESCRIPTORS);
  /** The addresses of private futexes, one for each thread that a wake would find there. A free entry is 0. */
  readonly sleepers = new Float64Array(this.bytes.buffer, DESCRIPTORS);
}
