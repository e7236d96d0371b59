/** Holding back one thread of a node, or one of its callbacks, while the rest of that node goes on. */
import type { NodeId } from "./history/op.ts";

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
}

export interface Stalls {
  /** Whether the threads of this node can be held. */
  covers(node: NodeId): boolean;
  /**
   * Calls `holds` whenever a thread of the node arrives at a point. Once `holds` returns true, that thread stands still
   * and `holds` is not called again. The function returned ends the watch, and lets a held thread go on.
   */
  watch(node: NodeId, holds: (point: StallPoint) => boolean): () => void;
}
