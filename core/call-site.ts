/** What a replay of a finding records of guests: the lines of the user's code behind messages and file operations. */
import type { Nanos, NodeId } from "./history/op.ts";

/** The innermost line of the user's code, outside Node and node_modules, after source maps. */
export interface CallSite {
  /** From the working directory, if it is below it. */
  readonly file: string;
  readonly line: number;
  /** The line itself, trimmed; "" if the file cannot be read. */
  readonly text: string;
}

/** A system call of a guest that changed a file or made it durable. */
export interface FileOperation {
  readonly time: Nanos;
  readonly node: NodeId;
  /** "create", "write", "truncate", "fsync", "rename", "link", "unlink", "mkdir", … */
  readonly call: string;
  /** From the node's data directory, if it is below it. Of a rename, the new name. */
  readonly path: string;
  /** Of a rename, the old name. */
  readonly from?: string;
  /** Missing unless it is certain. */
  readonly site?: CallSite;
}
