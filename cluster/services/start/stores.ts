/** Tells what Faultline has stored in a project from the application's own files, which may share a folder with it. */
import fs from "node:fs";
import { basename, join } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { targetOf } from "../../files.ts";

/** The names of runs and campaigns hold their dates. */
const DATED = /\d{4}-\d\d-\d\d-\d{6}/;
const RUN = new RegExp(`^${DATED.source}-seed`);
/** The other folders of a store: how far down their contents lie, and how those are named. */
const FOLDERS = new Map<string, readonly [depth: number, name: RegExp]>([
  ["campaigns", [1, DATED]],
  ["findings", [1, /^F-[0-9a-f]{6}\.json$/]],
  ["corpus", [3, /^[0-9a-f]{16}\.json$/]],
  ...["comparisons", "hunts", "explorations", "suites", "tunings"].map((name) => [name, [2, DATED]] as const),
]);

/** The paths that nodes do not see. Runs change them, so a program that saw them might not repeat. */
export function hiddenIn(project: string): string[] {
  return storedIn(project, "store", 1);
}

/**
 * What Faultline has stored in the project's folder `path`, and in folders up to `depth` below it. That is the folder
 * itself if it has no other files.
 */
export function storedIn(project: string, path: string, depth = 0): string[] {
  const entries = entriesOf(join(project, path));
  const found: string[] = [];
  let isWhole = true;
  for (const entry of entries) {
    const inner = join(path, entry.name);
    const own = isStored(join(project, inner), entry)
      ? [inner]
      : depth > 0 && entry.isDirectory()
        ? storedIn(project, inner, depth - 1)
        : [];
    found.push(...own);
    isWhole &&= own[0] === inner || (entry.isDirectory() && entriesOf(join(project, inner)).length === 0);
  }
  return isWhole && found.length > 0 ? [path] : found;
}

function isStored(path: string, entry: fs.Dirent): boolean {
  if (entry.isSymbolicLink())
    return /^\.?latest/.test(entry.name) && RUN.test(basename(targetOf(path) ?? ""));
  const [depth, name] = FOLDERS.get(entry.name) ?? [1, RUN];
  return entry.isDirectory() && holds(path, depth, name);
}

function holds(folder: string, depth: number, name: RegExp): boolean {
  return entriesOf(folder).some((entry) =>
    depth === 1 ? name.test(entry.name) : holds(join(folder, entry.name), depth - 1, name),
  );
}

/** None unless it is a folder that can be read. */
function entriesOf(folder: string): fs.Dirent[] {
  return unlessThrown(() => fs.readdirSync(folder, { withFileTypes: true }), []);
}
