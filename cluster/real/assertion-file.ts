/**
 * Reads a node's file of assertions while it grows. An SDK of Antithesis empties that file when its process starts, and
 * so erases what the node's other processes have written.
 */
import { altered, type Omission } from "../../core/scope.ts";

/** What a new file holds, so that it shows if the file was emptied, also between two reads. */
export const SEAL = "\n";
/** Marks in the text that the file was emptied. */
const EMPTIED = "\u0001";
/**
 * Marks that it was emptied while another process was making assertions. A process that goes on writing to a file that was
 * emptied leaves these bytes too.
 */
const ERASURE = "\0";
/** The pause after a read is so many times as long as the read, which bounds the cost of a large file or a slow daemon. */
const PAUSE_PER_READ = 20;

/** What may be missing from the `text` of a node's assertions. */
export function unreadIn(text: string, node: string): Omission[] {
  const what = `some assertions of ${node}`;
  if (text.includes(ERASURE)) {
    const sentence = `A process of ${node} emptied the file of assertions while the node ran, so a failed assertion from just before may be lost.`;
    const remedy = "Let only one process of a node use an Antithesis SDK.";
    return [{ ...altered(what, sentence), remedy, isRequired: true }];
  }
  // A node with a single SDK does this too, and nothing tells the two apart.
  const why = "an SDK empties its file at the start, which erases what another process has just asserted";
  return text.includes(EMPTIED)
    ? [{ what: `assertions of ${node} from before its file was emptied`, why }]
    : [];
}

export class AssertionFile {
  readonly #read: () => Promise<string>;
  /** The file as it was read last, and the text that nobody has taken yet. */
  #seen = "";
  #pending = "";
  /** Where the text of the processes that may still run begins in `#pending`. */
  #ownFrom = 0;
  #reading: Promise<unknown> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  /** `read` resolves to the whole file, or to "" if there is none. */
  constructor(read: () => Promise<string>) {
    this.#read = read;
  }

  /** Notes that the file has just been made, with the `SEAL`. */
  sealed(): void {
    this.#seen = SEAL;
  }

  /** Reads the file when no process writes to it, as after a step of `init`. `ofStep` is the text of that step's own file. */
  async afterStep(ofStep = ""): Promise<void> {
    await this.#update();
    this.#pending += ofStep;
    this.#ownFrom = this.#pending.length;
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
    this.#ownFrom = 0;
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
      else {
        // Nothing is pending at a restart, since the node's file is taken while the node is down.
        const isShared = this.#pending.includes("antithesis_assert", this.#ownFrom);
        this.#pending += `\n${isShared ? ERASURE : EMPTIED}\n${text}`;
      }
      this.#seen = text;
    });
    this.#reading = reading.catch(() => {});
    return reading;
  }
}
