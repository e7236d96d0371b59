/**
 * A user retires a saved bug by deleting its file. A store may still have the bug's record, and may be shared with a branch
 * that never had the file and still has the bug. So Git's history says whether a file was deleted.
 */
import { basename } from "node:path";
import { gitBeside } from "../../store/commit.ts";
import type { FindingRecord } from "../records.ts";
import { SAVED } from "./saved.ts";

const PATHS = ["--name-only", "--no-renames", "--relative", "--", SAVED];

/** The ids of the retired bugs. `unsaved` are the records that have no file now. */
export function retiredIds(unsaved: readonly FindingRecord[]): ReadonlySet<string> {
  const git = gitBeside(SAVED);
  const idsIn = (...words: string[]): string[] =>
    (git(...words, ...PATHS) ?? "")
      .split("\n")
      .flatMap((path) => /^F-[0-9a-f]{6}/.exec(basename(path)) ?? []);
  const log = ["log", "--no-show-signature", "--format="];
  const deleted = [
    ...idsIn("diff", "HEAD", "--diff-filter=D"),
    // A commit may have brought both the fix and the file, and its revert brings the bug back.
    ...idsIn(...log, "--diff-filter=D", "--invert-grep", "--grep=^Revert"),
  ];
  const onceSaved = unsaved.filter(({ id, isSaved }) => isSaved && !deleted.includes(id));
  if (onceSaved.length === 0 || git("rev-parse", "--is-shallow-repository") === "true")
    return new Set(deleted);
  // A file that no commit has was deleted before it was ever committed.
  const committed = idsIn(...log, "--all", "--reflog");
  return new Set([...deleted, ...onceSaved.flatMap(({ id }) => (committed.includes(id) ? [] : id))]);
}
