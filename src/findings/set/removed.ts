/**
 * A revert, a merge or a cleanup can remove the file of a saved bug together with the bug's fix, and nothing tells such a
 * removal from one that was meant. So a removed file still counts, as Git's history last had it.
 */
import { dirname } from "node:path";
import { statsOf } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Omission } from "../../../core/scope.ts";
import { gitBeside } from "../../store/commit.ts";
import { gitRefusalIn } from "../../store/git/refusal.ts";
import { parseSaved, SAVED, type SavedBug } from "./saved.ts";

interface Version {
  readonly file: string;
  /** Returns undefined if Git lacks the contents. */
  read(): string | undefined;
}

/** Every version of every saved file, the newest first; undefined if Git has failed. */
function versions(): readonly Version[] | undefined {
  const git = gitBeside(SAVED);
  // Without these flags, Git skips a branch whose files a merge has dropped, and the files that a merge has added.
  const commits = ["--full-history", "-c", "--date-order", "--no-show-signature", "--format=%x00%H"];
  const files = ["--diff-filter=AM", "--name-only", "--no-renames", "--relative", "--", SAVED];
  return git("-c", "core.quotePath=false", "log", ...commits, ...files)
    ?.split("\0")
    .flatMap((entry) => {
      const [commit, ...changed] = entry.split("\n").filter(Boolean);
      return changed.map((file) => ({ file, read: () => git("show", `${commit}:./${file}`) }));
    });
}

/** The saved bugs of the checked-out commit and its ancestors, except those that are `present`. */
export function removedBugs(present: readonly SavedBug[]): readonly SavedBug[] {
  const all = [...present];
  for (const { file, read } of versions() ?? []) {
    if (all.some((each) => each.file === file)) continue;
    const saved = unlessThrown(() => parseSaved(read() ?? "", file));
    if (saved && all.every(({ id }) => id !== saved.id)) all.push({ ...saved, isRemoved: true });
  }
  return all.slice(present.length);
}

export function unreadHistory(): readonly Omission[] {
  const what = "any saved bug whose file an earlier commit has removed";
  const refusal = gitRefusalIn(dirname(SAVED));
  if (refusal !== undefined) return [{ what, ...refusal }];
  const git = gitBeside(SAVED);
  if (git("rev-parse", "--is-shallow-repository") === "true") {
    const remedy =
      "Get the history with `git fetch --unshallow`, or with `fetch-depth: 0` in actions/checkout.";
    return [{ what, why: "this clone is shallow", remedy }];
  }
  if (git("rev-parse", "--verify", "--quiet", "HEAD") === undefined) return [];
  const isWhole = versions()?.every(({ file, read }) => statsOf(file) !== undefined || read() !== undefined);
  const remedy = "Get the missing objects with `git fetch --refetch`.";
  return isWhole ? [] : [{ what, why: "Git cannot read all of the history", remedy }];
}
