/**
 * A user retires a saved bug by deleting its file. A store may still have the bug's record, and may be shared with a branch
 * that never had the file and still has the bug. So Git's history says whether a file was deleted.
 */
import { basename } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { gitBeside } from "../../store/commit.ts";
import type { FindingRecord } from "../records.ts";
import { parseSaved, SAVED, type SavedBug } from "./saved.ts";

const PATHS = ["--name-only", "--no-renames", "--relative", "--", SAVED];

const REVERT = "--grep=^Revert";

/** A commit may have brought both a fix and the file of its bug. Its revert brings the bug back, and so retires nothing. */
export function revertedBugs(): readonly SavedBug[] {
  const git = gitBeside(SAVED);
  const log = git("log", "--no-show-signature", "--format=%x00%H", "--diff-filter=D", REVERT, ...PATHS) ?? "";
  return log.split("\0").flatMap((entry) => {
    const [commit, ...files] = entry.split("\n").filter(Boolean);
    return files.flatMap((file) => {
      const saved = unlessThrown(() => parseSaved(git("show", `${commit}^:./${file}`) ?? "", file));
      return saved === undefined ? [] : { ...saved, isReverted: true };
    });
  });
}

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
    ...idsIn(...log, "--diff-filter=D", "--invert-grep", REVERT),
  ];
  const onceSaved = unsaved.filter(({ id, isSaved }) => isSaved && !deleted.includes(id));
  if (onceSaved.length === 0 || git("rev-parse", "--is-shallow-repository") === "true")
    return new Set(deleted);
  // A file that no commit has was deleted before it was ever committed.
  const committed = idsIn(...log, "--all", "--reflog");
  return new Set([...deleted, ...onceSaved.flatMap(({ id }) => (committed.includes(id) ? [] : id))]);
}
