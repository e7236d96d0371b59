/** What starts the programs of nodes that are no guests. Logs, restarts and the meaning of an exit are the same for both. */
import type { NodeId } from "../../core/history/op.ts";
import type { NodeRuntime } from "../../core/runtime/runtime.ts";
import type { CrashSite } from "./program-crash.ts";

export interface ProgramEnd {
  /** Null if a signal ended it. */
  readonly code: number | null;
  readonly signal: string | null;
  /** Set if native code has crashed. */
  readonly native?: CrashSite;
}

export interface Launcher {
  runs(node: NodeId): boolean;
  /** Starts an incarnation. `ended` is called for a failed `init`, and for each command of the node that ends. */
  start(runtime: NodeRuntime, log: (line: string) => void, ended: (end: ProgramEnd) => void): void;
  /** Sends the node's programs their signal to shut down. */
  stop(node: NodeId): void;
  /** The last calls that the node's programs were refused, each with its error. */
  refused(node: NodeId): readonly string[];
  /** Gives a dead node an empty disk. */
  wipe(node: NodeId): void;
  /** Calls `done` once no process of the node is left. */
  drain(node: NodeId, done: () => void): void;
}
