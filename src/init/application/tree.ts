/** The files of an existing project, in whatever language. `init` runs none of them. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import { decodeText } from "../../../core/runtime/text.ts";

export interface Tree {
  readonly root: string;
  /** Paths relative to the root, shallow before deep. */
  readonly files: readonly string[];
  /** Empty if the file is missing or huge. */
  text(file: string): string;
}

const FOREIGN =
  /^(\..*|node_modules|(__)?(tests?|fixtures|mocks|pycache)(__)?|testdata|e2e|coverage|_?examples?|vendor)$/;
const MOST_FILES = 20_000;
const MOST_SOURCES = 3_000;
const MOST_BYTES = 4_000_000;

export function treeAt(root: string): Tree {
  return { root, files: filesIn(root, ""), text: (file) => textOf(join(root, file)) };
}

export function isSource(file: string): boolean {
  return /\.([cm]?[jt]sx?|go|py|java|kt|scala|clj|rs|rb|php|cs|exs?|erl|c|cc|cpp|swift|zig|hs|dart|lua)$/.test(
    file,
  );
}

/** The text of these source files together. */
export function codeIn({ text }: Tree, sources: readonly string[]): string {
  return sources.slice(0, MOST_SOURCES).map(text).join("\n");
}

/** Links are left out, since an example's name may lead to the real settings. */
export function filesIn(root: string, start: string): string[] {
  const files: string[] = [];
  const folders = [start];
  for (const folder of folders) {
    if (files.length > MOST_FILES) break;
    // A virtual environment of Python may have any name.
    if (folder !== "" && existsSync(join(root, folder, "pyvenv.cfg"))) continue;
    try {
      for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
        const path = posix.join(folder, entry.name);
        if (entry.isFile()) files.push(path);
        else if (entry.isDirectory() && !FOREIGN.test(entry.name)) folders.push(path);
      }
    } catch {
      // The volume of a container often belongs to another user.
    }
  }
  return files;
}

function textOf(path: string): string {
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > MOST_BYTES) return "";
    return decodeText(readFileSync(path)).replace(/\r\n?/g, "\n");
  } catch {
    return "";
  }
}
