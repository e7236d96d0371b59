/**
 * Reads a node's file of assertions while it grows. An SDK of Antithesis empties that file when its process starts, and
 * so erases what the node's other processes have written.
 */
import { altered, type Omission } from "../../core/scope.ts";

/** Marks an erasure in the text. A process that goes on writing to a file that was emptied leaves these bytes too. */
export const ERASURE = "\0";
/** The pause after a read is so many times as long as the read, which bounds the cost of a large file or a slow daemon. */
const PAUSE_PER_READ = 20;

export function erasureOn(node: string): Omission {
  return altered(
    `some assertions of ${node}`,
    `A process of ${node} emptied the file of assertions while the node ran, so a failed assertion from just before may be lost. Let only one process of a node use an Antithesis SDK.`,
  );
}

export class AssertionFile {
  readonly #read: () => Promise<string>;
  /** The file as it was read last, and the text that nobody has taken yet. */
  #seen = "";
  #pending = "";
  #reading: Promise<unknown> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  /** `read` resolves to the whole file, or to "" if there is none. */
  constructor(read: () => Promise<string>) {
    this.#read = read;
  }

  /** Reads the file again and again, with pauses of at least `leastMs`. */
  follow(leastMs: number, pauseMs: number = leastMs): void {
    clearTimeout(this.#timer);
    const timer = setTimeout(async () => {
      const began = performance.now();
      // The last read, by `take` or `close`, reports an error that lasts.
      await this.#update().catch(() => {});
      const pause = Math.max(leastMs, PAUSE_PER_READ * (performance.now() - began));
      if (this.#timer === timer) this.follow(leastMs, pause);
    }, pauseMs).unref();
    this.#timer = timer;
  }

  /** What was written since the last call. */
  async take(): Promise<string> {
    await this.#update();
    const text = this.#pending;
    this.#pending = "";
    return text;
  }

  stopFollowing(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Reads the file for the last time, before it is removed. */
  async close(): Promise<void> {
    this.stopFollowing();
    await this.#update();
    this.#seen = "";
  }

  #update(): Promise<void> {
    const reading = this.#reading.then(async () => {
      const text = await this.#read();
      if (text.startsWith(this.#seen)) this.#pending += text.slice(this.#seen.length);
      // Nothing is pending at a restart, since the node's file is taken while the node is down.
      else this.#pending += (this.#pending.includes("antithesis_assert") ? `\n${ERASURE}` : "\n") + text;
      this.#seen = text;
    });
    this.#reading = reading.catch(() => {});
    return reading;
  }
}
