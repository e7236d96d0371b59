/** The Git commit that a suite tests. */
import { spawnSync } from "node:child_process";
import { dirname } from "node:path";
import { z } from "zod";
import type { Project } from "../project/config.ts";
import type { Fingerprint } from "./fingerprint.ts";

/** A Git commit that a suite has tested. */
export interface Commit {
  /** The full hash. */
  readonly hash: string;
  /** True if a tracked file had uncommitted changes, or if a source file of the project was not tracked. */
  readonly isDirty: boolean;
}

export const Hash = z.string().regex(/^[0-9a-f]{40,64}$/);
export const Commit: z.ZodType<Commit> = z.object({ hash: Hash, isDirty: z.boolean() });

/** What is checked out where the project's config is, or else in the working directory. Undefined outside a repository. */
export function commitOf(
  { configFile = "." }: Pick<Project, "configFile">,
  { files }: Pick<Fingerprint, "files">,
): Commit | undefined {
  const git = (...words: string[]): string | undefined => {
    // The index belongs to the user, so it is not refreshed.
    const flags = ["--no-optional-locks", "--literal-pathspecs"];
    const { status, stdout } = spawnSync("git", [...flags, ...words], {
      cwd: dirname(configFile),
      encoding: "utf8",
    });
    return status === 0 ? stdout.trim() : undefined;
  };
  const hash = git("rev-parse", "--verify", "HEAD");
  if (hash === undefined) return undefined;
  const sources = Object.keys(files);
  const untracked = sources.length > 0 && git("ls-files", "--others", "--exclude-standard", "--", ...sources);
  const isDirty = Boolean(untracked) || git("status", "--porcelain", "--untracked-files=no") !== "";
  return Commit.safeParse({ hash, isDirty }).data;
}

/** What the parts of one suite have tested together. Undefined unless all have the same commit. */
export function commonCommit([first, ...rest]: readonly (Commit | undefined)[]): Commit | undefined {
  if (first === undefined || rest.some((each) => each?.hash !== first.hash)) return undefined;
  return { hash: first.hash, isDirty: first.isDirty || rest.some((each) => each?.isDirty) };
}

/** "3fa9c1d", or "3fa9c1d-dirty", as `git describe` has it. */
export function commitName({ hash, isDirty }: Commit): string {
  return `${shortHash(hash)}${isDirty ? "-dirty" : ""}`;
}

export function shortHash(hash: string): string {
  return hash.slice(0, 7);
}
