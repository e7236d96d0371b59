/** The Git commit that a suite tests. */
import { spawnSync } from "node:child_process";
import { realpathSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { z } from "zod";
import { slashed } from "../../cluster/files.ts";
import type { Fingerprint, ProjectFiles } from "./fingerprint.ts";
import { WorkTree } from "./git/work-tree.ts";

export const Hash = z.string().regex(/^[0-9a-f]{40,64}$/);

const CommitFields = z.object({
  /** The full hash. */
  hash: Hash,
  /** True if a tracked file had uncommitted changes, or if a source file of the project was not tracked. */
  isDirty: z.boolean(),
  /** The first line of its message, if that is known. */
  subject: z.string().exactOptional(),
});
/** A Git commit that a suite has tested. */
export interface Commit extends Readonly<z.infer<typeof CommitFields>> {}
export const Commit: z.ZodType<Commit> = CommitFields;

/** What is checked out where the project's config is, or else in the working directory. Undefined outside a repository. */
export function commitOf(
  { configFile = "." }: ProjectFiles,
  { files }: Pick<Fingerprint, "files">,
): Commit | undefined {
  const git = gitBeside(configFile);
  const head = git("log", "-1", "--no-show-signature", "--encoding=UTF-8", "--format=%H%n%s", "HEAD", "--");
  const [hash, subject] = head?.split("\n") ?? [];
  if (hash === undefined) return undefined;
  const tree = workTreeOf(configFile);
  const isDirty =
    tree?.isDirty !== false || untracked(tree, configFile, Object.keys(files), "new").length > 0;
  return Commit.safeParse({ hash, isDirty, ...(subject && { subject }) }).data;
}

/**
 * Those of the project's source files and programs that Git ignores, such as the output of a build. No commit says what is
 * in them.
 */
export function ignoredSources(
  { configFile = "." }: ProjectFiles,
  sources: readonly string[],
): readonly string[] {
  if (sources.length === 0) return [];
  const tree = workTreeOf(configFile);
  return tree ? untracked(tree, configFile, sources, "ignored") : [];
}

function workTreeOf(file: string): WorkTree | undefined {
  const top = gitBeside(file)("rev-parse", "--show-toplevel");
  return top ? new WorkTree(resolve(top)) : undefined;
}

/** The `sources` and the result are relative to the folder of the config. */
function untracked(
  tree: WorkTree,
  config: string,
  sources: readonly string[],
  kind: "ignored" | "new",
): string[] {
  const folder = realpathSync(dirname(config));
  const paths = sources.map((name) => resolve(folder, name));
  return tree.untrackedAmong(paths, kind).map((path) => slashed(relative(folder, path)));
}

/** Runs Git in the folder of this file. The result is what Git has printed, or undefined if it has failed. */
export function gitBeside(file: string): (...words: string[]) => string | undefined {
  return (...words) => {
    // The index belongs to the user, so it is not refreshed.
    const flags = ["--no-optional-locks", "--literal-pathspecs"];
    const { status, stdout } = spawnSync("git", [...flags, ...words], {
      cwd: dirname(file),
      encoding: "utf8",
    });
    return status === 0 ? stdout.trim() : undefined;
  };
}

/** What the parts of one suite have tested together. Undefined unless all have the same commit. */
export function commonCommit([first, ...rest]: readonly (Commit | undefined)[]): Commit | undefined {
  if (first === undefined || rest.some((each) => each?.hash !== first.hash)) return undefined;
  return { ...first, isDirty: first.isDirty || rest.some((each) => each?.isDirty) };
}

/** "3fa9c1d", or "3fa9c1d-dirty", as `git describe` has it. */
export function commitName({ hash, isDirty }: Commit): string {
  return `${shortHash(hash)}${isDirty ? "-dirty" : ""}`;
}

export function shortHash(hash: string): string {
  return hash.slice(0, 7);
}
