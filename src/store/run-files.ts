/** Reads the files of an untrusted directory: only its regular files, and never one behind a link. */
import {
  closeSync,
  constants,
  createReadStream,
  existsSync,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { lstat } from "node:fs/promises";
import { join, sep } from "node:path";
import type { Readable } from "node:stream";
import { slashed } from "../../cluster/files.ts";

export interface StoredFile {
  /** The path relative to the directory, with slashes. */
  readonly path: string;
  readonly bytes: number;
  readonly modified: Date;
}

/** These flags neither wait for a device or pipe, nor follow a link. */
const FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Names of the folders in a folder; links to folders are none. */
export function foldersIn(path: string): readonly string[] {
  if (!existsSync(path)) return [];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
}

/** Every regular file below `directory`, by path. Links are left out, and folders behind them. */
export async function filesOf(directory: string): Promise<readonly StoredFile[]> {
  const paths = pathsBelow(directory).sort();
  const files = paths.map(async (path): Promise<StoredFile> => {
    const { size, mtime } = await lstat(path);
    return {
      path: slashed(path.slice(join(directory, sep).length)),
      bytes: size,
      modified: mtime,
    };
  });
  return Promise.all(files);
}

/** With `recursive`, Node would follow links to folders. */
function pathsBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? pathsBelow(path) : entry.isFile() ? path : [];
  });
}

/** What a file holds from `from` on, at most `most` bytes; undefined if it is no regular file. */
export function readPart(file: string, from: number, most: number): Buffer | undefined {
  const descriptor = openRegular(file);
  if (descriptor === undefined) return undefined;
  try {
    const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(most, fstatSync(descriptor).size - from)));
    return bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, from));
  } finally {
    closeSync(descriptor);
  }
}

/** The first `bytes` bytes of a file, as it may grow meanwhile; undefined if it is no regular file. */
export function streamOf(file: string, bytes: number): Readable | undefined {
  const fd = openRegular(file);
  if (fd === undefined) return undefined;
  return createReadStream(file, { fd, start: 0, end: Math.max(0, bytes - 1) });
}

function openRegular(file: string): number | undefined {
  let descriptor: number;
  try {
    // Windows has no such flag.
    if (constants.O_NOFOLLOW === undefined && !lstatSync(file).isFile()) return undefined;
    descriptor = openSync(file, FLAGS);
  } catch {
    return undefined;
  }
  if (fstatSync(descriptor).isFile()) return descriptor;
  closeSync(descriptor);
  return undefined;
}

/**
 * The first link, pipe or device among the files that commands read of a run: those in its directory, and the logs of
 * its nodes. Undefined if there is none.
 */
export function irregularFile(directory: string): string | undefined {
  const irregular = (folder: string): string[] =>
    readdirSync(join(directory, folder), { withFileTypes: true })
      .filter((entry) => !entry.isFile() && !entry.isDirectory())
      .map(({ name }) => join(folder, name));
  return irregular(".")[0] ?? foldersIn(directory).flatMap(irregular)[0];
}

/**
 * Writes a temporary file and renames it, so the file is either complete or unchanged. A link in its place is replaced,
 * not followed.
 */
export function writeWhole(path: string, text: string): void {
  const aside = `${path}.part`;
  try {
    rmSync(aside, { force: true });
    writeFileSync(aside, text, { flag: "wx" });
    renameSync(aside, path);
  } catch (error) {
    rmSync(aside, { force: true });
    // A write that fails does not name its file.
    throw Object.assign(error as Error, { path });
  }
}

/** The first link among the folders of a store that runs and corpora are written into. */
export function linkedFolder(store: string): string | undefined {
  const below = (folder: string, depth: number): string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isSymbolicLink())
        return path !== join(store, "latest") && statSync(path, { throwIfNoEntry: false })?.isDirectory()
          ? [path]
          : [];
      const isWritten =
        depth === 0
          ? ["corpus", "campaigns", "suites", "hunts", "explorations", "tunings", "comparisons"].includes(
              entry.name,
            )
          : depth === 1;
      return entry.isDirectory() && isWritten ? below(path, depth + 1) : [];
    });
  return below(store, 0)[0];
}
