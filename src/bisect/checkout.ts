/**
 * Checks a commit out into a repository of its own, which borrows the user's objects. Unlike `git worktree`, that leaves no
 * trace in the user's repository. Unlike a clone, it also has the commits that no ref leads to.
 */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { textOf } from "../../cluster/files.ts";
import { Repository } from "./repository.ts";
import type { Scratch } from "./scratch.ts";

const SHA_256_DIGITS = 64;
const NO_UPKEEP = ["-c", "gc.auto=0", "-c", "maintenance.auto=false"];

/** Leaves nothing of an earlier commit in `target` but its installed packages. Rejects with Untestable. */
export async function checkOut(
  source: Repository,
  commit: string,
  target: string,
  scratch: Scratch,
): Promise<void> {
  const git = (...words: string[]): Promise<void> =>
    scratch.run("it cannot be checked out", ["git", "-c", "core.hooksPath=/dev/null", ...words], target);
  if (!existsSync(join(target, ".git"))) {
    mkdirSync(target, { recursive: true });
    const format = commit.length === SHA_256_DIGITS ? ["--object-format=sha256"] : [];
    await git("init", "--quiet", "--template=", ...format);
    writeFileSync(join(target, ".git/objects/info/alternates"), `${source.pathOf("objects")}\n`);
    const shallow = textOf(source.pathOf("shallow"));
    if (shallow) writeFileSync(join(target, ".git/shallow"), shallow);
  }
  // Only the user's clone can reach its remote. A diff makes it fetch what it lacks in one request, and changes no ref.
  if (source.isPartial)
    await scratch.run(
      "its files cannot be fetched into this partial clone",
      ["git", ...NO_UPKEEP, "diff-tree", "-r", "--shortstat", source.emptyTree, commit],
      source.top,
    );
  await git("checkout", "--quiet", "--force", "--detach", "--no-recurse-submodules", commit);
  await git("clean", "--quiet", "-ffdx", "--exclude=node_modules");
  // A checkout that lacks an object leaves its file out, and may succeed all the same.
  await git("diff", "--quiet", "--diff-filter=D", "--ignore-submodules");
  for (const { path, commit: its } of source.submodulesOf(commit))
    if (existsSync(join(source.top, path, ".git")))
      await checkOut(new Repository(join(source.top, path)), its, join(target, path), scratch);
}
