/** What clients do inside or between operations, which no history shows. Reports read it from the trace; no verdict does. */
import type { ClusterEvent } from "../cluster.ts";
import type { Nanos, Process } from "../history/op.ts";
import type { Runtime } from "../runtime/runtime.ts";

type Note =
  /** It filled its cache with the state of this revision or version. */
  | { readonly did: "cache"; readonly revision: number }
  /** The server created its watch, which delivers from `start` on, at revision `head`. The cache was at `revision`. */
  | { readonly did: "watch"; readonly revision: number; readonly start: number; readonly head: number }
  /** Its watch ended with the cache at `revision`. */
  | { readonly did: "unwatch"; readonly revision: number; readonly why: "broken" | "compacted" | "one-shot" }
  /** It returned a cached value in place of an error. */
  | { readonly did: "fall back" }
  /** An attempt had an unknown outcome, and it will retry without an idempotency key. */
  | { readonly did: "retry" }
  /** It paused between a read and a write, while it held a lock that expires after `ttl`. */
  | { readonly did: "pause"; readonly read: number; readonly length: Nanos; readonly ttl: Nanos };

/** Records one step of a client; see {@link noter}. */
export type Noter = (note: Note) => void;
export type ClientNote = Note & { readonly process: Process; readonly time: Nanos };

const KIND = "client-note";

/**
 * Lets a client record steps that no history shows, such as where its watch resumed. Reports use them to explain a
 * violation; no verdict depends on them. A client without a process, such as a probe, notes nothing.
 *
 * @example
 * const noteRetry = ({ runtime, process }: ClientContext) => noter(runtime, process)({ did: "retry" });
 */
export function noter(runtime: Runtime, process: Process | undefined): Noter {
  return (note) => {
    if (process !== undefined) runtime.trace(KIND, { ...note, process });
  };
}

export function notesIn(trace: readonly ClusterEvent[]): ClientNote[] {
  return trace
    .filter(({ kind }) => kind === KIND)
    .map(({ time, detail }) => ({ ...detail, time }) as ClientNote);
}
