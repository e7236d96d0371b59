/** The change that the gate tests: what differs between a base commit and the work tree. */
import type { Git } from "./git.ts";

const MAIN = "main";
/** The full tier runs each night, so it has seen the commits that are older than this. */
const DAY_SECONDS = 24 * 60 * 60;

export interface Change {
  /** Which commit is the base, and why, in words. */
  readonly base: string;
  readonly paths: readonly string[];
  /** The paths that the last commit or an uncommitted change has touched. */
  readonly latest: readonly string[];
}

type Base = readonly [commit: string, reason: string];

/** `given` is the user's CI_BASE. Throws if it has no merge base with HEAD. Undefined if there is no commit to compare with. */
export function changeIn(git: Git, given?: string): Change | undefined {
  const base = given ? givenBase(git, given) : inferredBase(git);
  if (base === undefined) return undefined;
  const [commit, reason] = base;
  return {
    base: `${commit.slice(0, 8)}, ${reason}`,
    paths: git.changedSince(commit),
    latest: git.changedSince("HEAD^"),
  };
}

function givenBase(git: Git, given: string): Base {
  const commit = git.head && git.ask("merge-base", "--end-of-options", "HEAD", given);
  if (commit) return [commit, `the merge base with CI_BASE=${given}`];
  throw new Error(
    `CI_BASE=${given} names no commit that shares history with HEAD in this clone: fetch that history, or unset CI_BASE`,
  );
}

function inferredBase(git: Git): Base | undefined {
  const { head } = git;
  if (head === undefined) return undefined;
  const mains = mainBranches(git);
  // Of several branches, git takes the newest commit that HEAD shares with any.
  const fork = mains.length === 0 ? undefined : git.ask("merge-base", head, ...mains);
  if (fork !== undefined && fork !== head) return [fork, `the merge base with ${mains.join(" and ")}`];
  if (git.exactCommit === undefined)
    return [head, "which is HEAD, since only the uncommitted changes are known to be new"];
  // Nothing shows which commits are new, as in a fresh clone of main.
  const yesterday = Number(git.ask("show", "--no-patch", "--format=%ct", head)) - DAY_SECONDS;
  const old = git.ask("rev-list", "-1", "--first-parent", `--min-age=${yesterday}`, head);
  if (old !== undefined)
    return [old, "the last commit that is a day older than HEAD, since no branch shows what is new"];
  const oldest = git.ask("rev-list", "-1", "--first-parent", "--max-parents=0", head);
  if (oldest === undefined || oldest === head) return undefined;
  return [oldest, "the oldest commit of this clone, since no branch shows what is new"];
}

/** The copies of the main branch that the present branch will be merged into or pushed to. */
function mainBranches(git: Git): string[] {
  const isOnMain = git.ask("branch", "--show-current") === MAIN;
  const upstream = isOnMain ? git.ask("rev-parse", "--abbrev-ref", "@{upstream}") : undefined;
  if (upstream !== undefined) return [upstream];
  const patterns = [`refs/remotes/*/${MAIN}`, ...(isOnMain ? [] : [`refs/heads/${MAIN}`])];
  return git.ask("for-each-ref", "--format=%(refname:short)", ...patterns)?.split("\n") ?? [];
}
