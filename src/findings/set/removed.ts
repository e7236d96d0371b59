/**
 * A revert, a merge or a cleanup can remove the file of a saved bug together with the bug's fix, and nothing tells such a
 * removal from one that was meant. So a removed file still counts, as Git's history last had it.
 */
import { unlessThrown } from "../../../core/attempt.ts";
import type { Omission } from "../../../core/scope.ts";
import { gitBeside } from "../../store/commit.ts";
import { parseSaved, SAVED, type SavedBug } from "./saved.ts";

/** The saved bugs of the checked-out commit and its ancestors, except those that are `present`. */
export function removedBugs(present: readonly SavedBug[]): readonly SavedBug[] {
  const git = gitBeside(SAVED);
  // Without these flags, Git skips a branch whose files a merge has dropped, and the files that a merge has added.
  const commits = ["--full-history", "-c", "--date-order", "--no-show-signature", "--format=%x00%H"];
  const files = ["--diff-filter=AM", "--name-only", "--no-renames", "--relative", "--", SAVED];
  const log = git("-c", "core.quotePath=false", "log", ...commits, ...files) ?? "";
  const all = [...present];
  for (const entry of log.split("\0")) {
    const [commit, ...changed] = entry.split("\n").filter(Boolean);
    for (const file of changed.filter((name) => all.every((each) => each.file !== name))) {
      const saved = unlessThrown(() => parseSaved(git("show", `${commit}:./${file}`) ?? "", file));
      if (saved && all.every(({ id }) => id !== saved.id)) all.push({ ...saved, isRemoved: true });
    }
  }
  return all.slice(present.length);
}

export function unreadHistory(): readonly Omission[] {
  const omission = {
    what: "any saved bug whose file an earlier commit has removed",
    why: "this clone is shallow",
    remedy: "Get the history with `git fetch --unshallow`, or with `fetch-depth: 0` in actions/checkout.",
  };
  return gitBeside(SAVED)("rev-parse", "--is-shallow-repository") === "true" ? [omission] : [];
}
