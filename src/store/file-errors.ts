/** Errors of the machine's files that a user can fix, and that need no stack trace. */
import fs from "node:fs";
import { dirname } from "node:path";
import { FormatError } from "../../core/history/formats/text-source.ts";
import { MalformedHistory } from "../../core/history/history.ts";
import { UsageError } from "../../core/usage-error.ts";

const REASONS: { readonly [code: string]: string } = {
  ENOSPC: "the disk is full; free some space, or write to another disk",
  EDQUOT: "the disk quota is used up; free some space, or write to another disk",
  EFBIG: "the file is larger than this disk or ulimit -f allows",
  EROFS: "the file system is read-only; write to another one",
  EACCES: "permission denied; choose another path, or change its permissions",
  EPERM: "not permitted; close the programs that use it, or choose another path",
  EBUSY: "is in use; close the programs that use it, or choose another path",
  EISDIR: "is a directory; expected a file",
  ENOTDIR: "a part of the path is a file; expected a directory",
  ELOOP: "its links form a loop",
  ENAMETOOLONG: "the name is too long",
};

/** One line if `error`, or what caused it, is such an error. */
export function fileProblem(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code = "", syscall, path } = error as NodeJS.ErrnoException;
  // Errors of sockets and of simulated disks have these codes too.
  const isOfFile = syscall !== undefined && (path !== undefined || /^(read|write|fsync|close)/.test(syscall));
  if (isOfFile && Object.hasOwn(REASONS, code))
    return `${path ?? `cannot ${syscall}`}: ${REASONS[code]} (${code})`;
  return fileProblem(error.cause);
}

/** For a file that is written at the end of a long command. Throws UsageError that names the `flag`. */
export function requireWritable(flag: string, path: string): void {
  const exists = fs.existsSync(path);
  if (path === "" || (exists && fs.statSync(path).isDirectory()))
    throw new UsageError(`${flag}: ${path || "."} is a directory; name a file`);
  try {
    // The slash fails for a parent that is a file.
    fs.accessSync(exists ? path : `${dirname(path)}/`, fs.constants.W_OK);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UsageError(`${flag}: ${path} cannot be written (${code}); name a file in a writable directory`);
  }
}

/** Throws UsageError that names the file, and the line if there is one, where what is read is wrong. */
export function naming<T>(path: string, at: { readonly line: number } | undefined, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof FormatError || error instanceof MalformedHistory)
      throw new UsageError(`${path}${at === undefined ? "" : `:${at.line}`}: ${error.message}`);
    throw error;
  }
}
