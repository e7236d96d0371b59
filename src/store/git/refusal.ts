/** Tells a folder outside any repository from a checkout that Git cannot read. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

export interface GitRefusal {
  readonly why: string;
  /** A whole sentence. */
  readonly remedy: string;
}

/** Undefined if Git reads the repository around the folder, or if there is none. */
export function gitRefusalIn(folder: string): GitRefusal | undefined {
  const { status, stderr, error } = spawnSync("git", ["rev-parse", "--git-dir"], {
    cwd: folder,
    encoding: "utf8",
    env: { ...process.env, LC_ALL: "C" },
  });
  if (error !== undefined)
    return hasGitFolder(resolve(folder))
      ? { why: "the command git is missing", remedy: "Install Git." }
      : undefined;
  if (status === 0 || stderr.includes("not a git repository (or any")) return undefined;
  const why = `Git cannot read this checkout (${stderr.split("\n")[0]?.replace(/^fatal: /, "")})`;
  return stderr.includes("safe.directory")
    ? { why, remedy: "Run as the checkout's owner, or add the checkout to Git's setting `safe.directory`." }
    : { why, remedy: "Repair the checkout, until `git status` works in it." };
}

function hasGitFolder(folder: string): boolean {
  return existsSync(join(folder, ".git")) || (dirname(folder) !== folder && hasGitFolder(dirname(folder)));
}
