/** A store is shared by branches, so a night may say only what was seen on its own line of commits. */
import type { Project } from "../project/config.ts";
import { type Commit, gitBeside } from "../store/commit.ts";

type Located = Pick<Project, "configFile">;

/** Whether Git confirms that the code of `now` has come from that of `earlier`. Uncommitted changes are in no later commit. */
export function descendsFrom(
  now: Commit | undefined,
  earlier: Commit,
  { configFile = "." }: Located,
): boolean {
  if (now === undefined) return false;
  if (earlier.isDirty) return now.isDirty && now.hash === earlier.hash;
  return gitBeside(configFile)("merge-base", "--is-ancestor", earlier.hash, now.hash) !== undefined;
}

/** A commit that Git does not know here, as in a shallow clone, may be an ancestor of `now`. */
export function isOfOtherBranch(earlier: Pick<Commit, "hash"> | undefined, now: Commit | undefined): boolean {
  return Boolean(earlier && now && gitBeside(".")("rev-list", "-1", earlier.hash, `^${now.hash}`, "--"));
}
