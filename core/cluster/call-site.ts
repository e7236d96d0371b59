/** The call sites that the replay of a finding records: the lines of a guest's code behind messages and file operations. */
import type { Nanos, NodeId } from "../history/op.ts";

/** The innermost line of the user's code, outside Node and node_modules, after source maps. */
export interface CallSite {
  /** The path, relative to the working directory if the file is below it. */
  readonly file: string;
  readonly line: number;
  /** The line itself, trimmed; "" if the file cannot be read. */
  readonly text: string;
  /**
   * In a guest, a number that the lines of one function share, and that those of the file's other functions lack.
   *
   * @hidden
   */
  readonly functionId?: number;
  /** The user's lines that called or await this one, innermost first. */
  readonly callers?: readonly CallSite[];
}

/** A system call of a guest that changed a file or made it durable. */
export interface FileOperation {
  readonly time: Nanos;
  readonly node: NodeId;
  /** "create", "write", "truncate", "fsync", "rename", "link", "unlink", "mkdir", … */
  readonly call: string;
  /** The path, relative to the node's data directory if it is below it. For a rename, it is the new name. */
  readonly path: string;
  /** The old name, for a rename. */
  readonly from?: string;
  /** Set if its process had already sent a message at the same instant. Otherwise the call came before any such message. */
  readonly isAfterMessage?: true;
  /** Missing unless it is certain. */
  readonly site?: CallSite;
  /** These two fields say which request the process was serving, as they do in a `MessageRecord`. */
  readonly serves?: number | null;
  readonly isAsked?: true;
}
