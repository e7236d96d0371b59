/** Brings files of the user's working tree into a checkout. */
import { cpSync, lstatSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { isInside } from "../../cluster/files.ts";
import { Repository } from "./repository.ts";
import { isClone } from "./submodules.ts";

/** Makes a checkout of `commit` equal to the working tree, except for what Git ignores and for the folder `store`. */
export function copyUncommitted(source: Repository, commit: string, target: string, store: string): void {
  // A project may keep source code in a folder of the same name.
  const hasOnlyResults = isInside(source.top, store) && !source.tracks(store);
  const isResult = (name: string): boolean => hasOnlyResults && isInside(store, join(source.top, name));
  const checkedOut = new Map(source.submodulesOf(commit).map((each) => [each.path, each.commit]));
  // Git ends the name of an untracked repository with a slash.
  const changed = source.changedSince(commit).map((name) => name.replace(/\/$/, ""));
  const isNested = (name: string): boolean =>
    isClone(join(source.top, name)) && !lstatSync(join(source.top, name)).isSymbolicLink();
  copyFiles(
    source.top,
    target,
    changed.filter((name) => !isNested(name) && !isResult(name)),
  );
  for (const name of new Set([...checkedOut.keys(), ...changed].filter(isNested))) {
    const [nested, folder] = [new Repository(join(source.top, name)), join(target, name)];
    const base = checkedOut.get(name);
    if (!isReachable(target, folder)) continue;
    // A submodule that has been added, moved or replaced is copied file by file.
    const isKnown = base !== undefined && nested.commitOf(base) !== undefined;
    if (!isKnown) rmSync(folder, { recursive: true, force: true });
    copyUncommitted(nested, isKnown ? base : nested.emptyTree, folder, store);
  }
}

/** A file that `source` lacks is removed from `target`. */
export function copyFiles(source: string, target: string, names: readonly string[]): void {
  // A folder comes before its files, since a link or a file may have had its name.
  const sorted = [...new Set(names)].sort();
  for (const name of sorted) {
    const [from, to] = [join(source, name), join(target, name)];
    if (!isReachable(target, to)) continue;
    rmSync(to, { recursive: true, force: true });
    if (lstatSync(from, { throwIfNoEntry: false }))
      cpSync(from, to, { recursive: true, verbatimSymlinks: true });
  }
}

/** Whether only folders lead from `top` down to `path`. A link could lead into the user's own files. */
export function isReachable(top: string, path: string): boolean {
  const parent = dirname(path);
  if (!isInside(top, parent)) return false;
  return (
    parent === top ||
    (isReachable(top, parent) && (lstatSync(parent, { throwIfNoEntry: false })?.isDirectory() ?? true))
  );
}
