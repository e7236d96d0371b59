/** One call of a client's `watch`: it collects the events between operations, and words them for the `watch` checker. */
import type { ObservedResponse } from "../../../checkers/watch/signature.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { isInteger, show, wrongResult } from "../../client-errors.ts";
import type { WatchClient, WatchOptions } from "../../clients.ts";
import type { Writes } from "./writes.ts";

interface Delivery {
  readonly value: number;
  readonly cursor: unknown;
  readonly time: Nanos;
}

/** What the subscriptions of a run have left unchecked. */
export interface Gaps {
  isUnconfirmed: boolean;
  hasUnknownWrites: boolean;
  /** True until a watch that resumes from a cursor has delivered an event. */
  isUnresumed: boolean;
}

export interface Surroundings {
  readonly writes: Writes;
  readonly gaps: Gaps;
  readonly runtime: Runtime;
  readonly isLatestOnly: boolean;
}

/** Of a store that sends without end, an operation reports no more than this; the first few prove the bug. */
const MOST_WAITING = 10_000;
/** The checker takes a version of 0 for unknown. */
const UNVERSIONED = { created: 0, version: 0 } as const;
const PLAIN = { fragment: false, compactRevision: 0 } as const;

export class Subscription {
  readonly key: string;
  /** The revision of the last event that was reported, or after which it began. */
  reached: number;
  /** Set once the client's iterable has ended or thrown. */
  end: { readonly error?: unknown } | undefined;
  /** The watch must deliver the writes that began after this time. It is undefined if only the watch's events say what is due. */
  dueFrom: Nanos | undefined;
  /** The nodes to which its requests were sent on. */
  readonly redirectedTo = new Set<NodeId>();
  readonly #around: Surroundings;
  readonly #resumes: boolean;
  readonly #abort = new AbortController();
  readonly #waiting: Delivery[] = [];
  /** When the store confirmed it, and how many writes had begun by then. */
  #confirmed: { readonly time: Nanos; readonly writes: number } | undefined;
  #lastUnknown: number | undefined;
  #wake: (() => void) | undefined;

  /** `after` is a revision that has a cursor, or 0 to begin now. */
  constructor(key: string, after: number, around: Surroundings) {
    this.key = key;
    this.reached = after;
    this.#resumes = after > 0;
    this.#around = around;
  }

  get hasEvents(): boolean {
    return this.#waiting.length > 0;
  }

  open(client: WatchClient, lines: (path: string, signal: AbortSignal) => AsyncIterable<string>): void {
    const { writes, runtime } = this.#around;
    const { signal } = this.#abort;
    const options: WatchOptions = {
      after: writes.cursors.get(this.reached) as WatchOptions["after"],
      signal,
      lines: (path) => lines(path, signal),
      confirm: () => {
        this.#confirmed ??= { time: runtime.clock.monotonic(), writes: writes.count };
        if (this.reached === 0) this.dueFrom ??= this.#confirmed.time;
      },
    };
    const finish = (end: Subscription["end"]): void => {
      this.end = end;
      this.#wake?.();
    };
    this.#receive(client, options).then(
      () => finish({}),
      (error: unknown) => finish({ error }),
    );
  }

  close(): void {
    this.#abort.abort();
  }

  /** Resolves after `time`, when it has ended, or when it has received the revision `until`, if that is not 0. */
  listen(time: Nanos, until: number): Promise<void> {
    const { writes, runtime } = this.#around;
    const isThere = ({ value }: Delivery): boolean => (writes.of(value)?.revision ?? 0) >= until;
    return new Promise((resolve) => {
      const timer = runtime.timer(time, resolve);
      this.#wake = () => {
        if (!this.end && !(until > 0 && (this.reached >= until || this.#waiting.some(isThere)))) return;
        timer.cancel();
        resolve();
      };
      this.#wake();
    });
  }

  /**
   * Takes the events up to the first whose write is still in progress. A write with an unknown outcome has no known
   * revision, so its events are left out. `invoked` is the time of the operation that reports them.
   */
  take(invoked: Nanos): ObservedResponse[] {
    const { writes, gaps, isLatestOnly } = this.#around;
    const pending = this.#waiting.findIndex(({ value }) => writes.of(value)?.outcome === "pending");
    const responses: ObservedResponse[] = [];
    for (const { value, cursor, time } of this.#waiting.splice(0, pending < 0 ? Infinity : pending)) {
      const write = writes.of(value);
      if (write?.outcome === "info") {
        gaps.hasUnknownWrites = true;
        // This value may have replaced every write so far, so that the watch never delivers the last acknowledged one.
        if (isLatestOnly && value !== this.#lastUnknown) this.dueFrom = time;
        this.#lastUnknown = value;
        continue;
      }
      // The checker then finds that no write accounts for the event.
      const revision = write?.revision ?? writes.number();
      if (this.reached === 0) responses.push(...this.#beginning(revision, invoked));
      const event = { type: "put", key: this.key, value: String(value), revision, ...UNVERSIONED } as const;
      responses.push({ kind: "events", at: time - invoked, revision, events: [event], ...PLAIN });
      this.reached = revision;
      if (this.#resumes) gaps.isUnresumed = false;
      if (cursor !== undefined && write?.outcome === "ok") writes.cursors.set(revision, cursor);
    }
    return responses;
  }

  /**
   * It must deliver every write that began after the store confirmed it, and may begin earlier, as with the current value or on
   * a node that lags. Without a confirmation, it must deliver only what follows its first event.
   */
  #beginning(first: number, invoked: Nanos): ObservedResponse[] {
    const { writes, gaps } = this.#around;
    const confirmed = this.#confirmed;
    gaps.isUnconfirmed ||= confirmed === undefined;
    if (confirmed === undefined) return [];
    const revision = Math.min(first, writes.firstSince(confirmed.writes, this.key)) - 1;
    return [{ kind: "created", at: confirmed.time - invoked, revision, events: [], ...PLAIN }];
  }

  async #receive(client: WatchClient, options: WatchOptions): Promise<void> {
    const events = await client.watch(this.key, options);
    if (typeof Object(events)[Symbol.asyncIterator] !== "function")
      throw wrongResult("watch", show(events), "an async iterable, as `async *watch` does");
    for await (const event of events) {
      if (options.signal.aborted || this.#waiting.length === MOST_WAITING) return;
      const { value, cursor } =
        typeof event === "object" && event !== null ? event : { value: event, cursor: null };
      if (value === null) continue;
      if (!isInteger(value))
        throw wrongResult(
          "watch",
          `the event ${show(event)}`,
          "events that are an integer or { value, cursor }",
        );
      this.#waiting.push({
        value,
        cursor: cursor ?? undefined,
        time: this.#around.runtime.clock.monotonic(),
      });
      this.#wake?.();
    }
  }
}
