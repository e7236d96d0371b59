/**
 * Checks a commit out into a repository of its own, which borrows the user's objects. Unlike `git worktree`, that leaves no
 * trace in the user's repository. Unlike a clone, it also has the commits that no ref leads to.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { headOf, textOf } from "../../cluster/files.ts";
import { OWN_MARKS } from "../store/git/work-tree.ts";
import { Repository } from "./repository.ts";
import { type Scratch, Untestable } from "./scratch.ts";
import { submodulesFor } from "./submodules.ts";

const SHA_256_DIGITS = 64;
const NO_UPKEEP = ["gc.auto=0", "maintenance.auto=false"];
/** The user's repository writes the files, but these of its settings are meant for the user's own working tree. */
const WHOLE_TREE = ["sparseCheckout", "splitIndex", "fsmonitor", "untrackedCache"].map(
  (name) => `core.${name}=false`,
);
const UNCHECKED = "it cannot be checked out";
const LFS_POINTER = Buffer.from("version https://git-lfs.github.com/spec/");

/**
 * Leaves nothing of an earlier commit in `target`. `root` is the user's repository, if `source`
 * is one of its submodules. Rejects with Untestable.
 */
export async function checkOut(
  source: Repository,
  commit: string,
  target: string,
  scratch: Scratch,
  root: Repository = source,
): Promise<void> {
  rmSync(target, { recursive: true, force: true });
  await create(source, commit, target, scratch);
  // Only the user's clone can reach its remote. A diff makes it fetch what it lacks in one request, and changes no ref.
  if (source.isPartial)
    await scratch.run(
      "its files cannot be fetched into this partial clone",
      gitOf(source, target, NO_UPKEEP, "diff-tree", "-r", "--shortstat", source.emptyTree, commit),
      target,
    );
  await writeFiles(source, commit, target, scratch);
  for (const each of submodulesFor(source, commit, root))
    await checkOut(each.repository, each.commit, join(target, each.path), scratch, root);
}

/** The new repository has the user's tags and branches, since a build may take its version from `git describe`. */
async function create(source: Repository, commit: string, target: string, scratch: Scratch): Promise<void> {
  mkdirSync(target, { recursive: true });
  const format = commit.length === SHA_256_DIGITS ? ["--object-format=sha256"] : [];
  await scratch.run(UNCHECKED, ["git", "init", "--quiet", "--template=", ...format], target, [0], {
    GIT_DEFAULT_REF_FORMAT: "files",
  });
  const files = {
    "objects/info/alternates": `${scratch.uncovered(source.pathOf("objects"))}\n`,
    shallow: textOf(source.pathOf("shallow")),
    "packed-refs": source.refs.map((line) => `${line}\n`).join(""),
    HEAD: `${commit}\n`,
    [OWN_MARKS]: "\n",
  };
  for (const [name, text] of Object.entries(files)) if (text) writeFileSync(join(target, ".git", name), text);
}

/**
 * A filter, such as that of Git LFS or git-crypt, has its settings, keys and objects in the user's repository, so that
 * repository writes the files. The filtered files come last, since the program of a filter may be one of the others.
 */
async function writeFiles(
  source: Repository,
  commit: string,
  target: string,
  scratch: Scratch,
): Promise<void> {
  const { filters } = source;
  const git = (failure: string, settings: readonly string[], ...words: string[]): Promise<void> =>
    scratch.run(failure, gitOf(source, target, [...WHOLE_TREE, ...settings], ...words), target, [0], {
      GIT_INDEX_FILE: join(target, ".git/index"),
    });
  const unfiltered = filters.flatMap((name) =>
    ["smudge=", "process=", "required=false"].map((setting) => `filter.${name}.${setting}`),
  );
  await git(UNCHECKED, unfiltered, "read-tree", "-u", "--reset", "--no-recurse-submodules", commit);
  const checkout = new Repository(target);
  // A checkout that lacks an object leaves its file out, and may succeed all the same.
  const [missing] = checkout.deleted;
  if (missing !== undefined) throw new Untestable(`${UNCHECKED}: this repository lacks its file ${missing}`);
  if (filters.length === 0) return;
  const filtered = new Repository(target, source.gitDirectory).filteredAmong(checkout.files, filters);
  if (filtered.length === 0) return;
  for (const name of filtered) rmSync(join(target, name), { recursive: true });
  // Git ignores the failure of a filter that is not required.
  const required = filters.map((name) => `filter.${name}.required=true`);
  await git("a filter of Git fails on its files", required, "checkout-index", "--all", "--force", "--index");
  checkout.assumeUnchanged(filtered);
  const isPointer = (file: string) => headOf(file, LFS_POINTER.length)?.equals(LFS_POINTER);
  const pointer = filtered.find(
    (name) => isPointer(join(target, name)) && isPointer(join(source.top, name)) === false,
  );
  if (pointer !== undefined)
    throw new Untestable(
      `Git LFS has left a pointer in place of ${pointer}`,
      "Unset GIT_LFS_SKIP_SMUDGE, and run git lfs install --local --force",
    );
}

function gitOf(
  source: Repository,
  target: string,
  settings: readonly string[],
  ...words: string[]
): string[] {
  // Git LFS installs its hooks whenever it runs.
  const all = [`core.hooksPath=${join(target, ".git/unused-hooks")}`, ...settings];
  const location = [`--git-dir=${source.gitDirectory}`, `--work-tree=${target}`];
  return ["git", ...location, ...all.flatMap((setting) => ["-c", setting]), ...words];
}
