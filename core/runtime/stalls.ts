/** Holding back one thread of a node, or one of its callbacks, while the rest of that node goes on. */

import { z } from "zod";
import type { NodeId } from "../history/op.ts";

/** The name of the fault. */
export const STALL = "stall";
/** The events of the trace between which a thread stands still. Both have one number `hold`, and the first has its point. */
export const [THREAD_HELD, THREAD_RELEASED] = ["thread-held", "thread-released"];

/** A point in a program at which one of its threads can be held. */
export interface StallPoint {
  /** What the thread is about to do, such as `clock_gettime`, or what a callback has waited for, such as `fsync`. */
  readonly call: string;
  /**
   * The innermost function outside the language's own library, such as `raft.(*Raft).dispatchLogs`. A script names a
   * point by `call` and `in`, and not by a line, so that the script outlasts edits of the program.
   */
  readonly in: string;
  /** The line of that function, such as `raft.go:1108`, if the program has that information. */
  readonly source?: string | undefined;
  /** Any text that differs between the callers of `in`. A search then tries a shared function once for each caller. */
  readonly callers?: string | undefined;
  /** True if `in` belongs to a library that the program merely calls, such as a logger. A search tries those last. */
  readonly isLibrary?: boolean | undefined;
}

/** What one kind of node provides so that its threads can be held. */
export interface StallWatcher {
  /** True if it holds a thread before a call. Otherwise it holds back the completion of an asynchronous call. */
  readonly holdsThreads?: boolean;
  /** Whether the threads of this node can be held. */
  covers(node: NodeId): boolean;
  /**
   * Calls `holds` whenever a thread of the node arrives at a point, also after the node has restarted. Once `holds` returns
   * true, that thread stands still and `holds` is not called again. The function returned ends the watch, and lets a held
   * thread go on. A node may have several watches at once. Watching alone must not depend on what `holds` looks for.
   */
  watch(node: NodeId, holds: (point: StallPoint) => boolean): () => void;
}

export interface Stalls extends StallWatcher {
  /** `ended` is called once the held thread no longer stands still, because it was released or its node has died. */
  watch(node: NodeId, holds: (point: StallPoint) => boolean, ended?: () => void): () => void;
}

/** A point as a stall lists it. A stall with this `call`, `in` and `nth` holds the first thread that came this way. */
export const SeenPoint = z
  .object({
    call: z.string(),
    in: z.string(),
    source: z.string().exactOptional(),
    callers: z.string().exactOptional(),
    nth: z.number(),
    /** How often a thread came this way. */
    count: z.number(),
    isLibrary: z.literal(true).exactOptional(),
  })
  .readonly();
export type SeenPoint = z.infer<typeof SeenPoint>;
