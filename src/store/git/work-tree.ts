/** Whether a Git work tree has changes. Many settings hide changes from `git status`, and none of them counts here. */
import { spawnSync } from "node:child_process";
import { existsSync, lstatSync } from "node:fs";
import { join } from "node:path";
import { isInside, statsOf, targetOf } from "../../../cluster/files.ts";

/** The variables with which a hook or an alias points Git at one repository. */
const LOCATING = /^GIT_(DIR|COMMON_DIR|WORK_TREE|INDEX_FILE|OBJECT_DIRECTORY|PREFIX)$/;
const MODES = { link: "120000", submodule: "160000" };
/** A file of this name in `.git` says that only Faultline marks files as unchanged there, as in a temporary checkout. */
export const OWN_MARKS = "faultline-marks";

/** The variables of this process, for a command that must act only on the repository of its own folder. */
export function environment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !LOCATING.test(name)));
}

export function git(cwd: string, words: readonly string[], input = "") {
  // The index belongs to the user, so it is not refreshed.
  const all = ["--no-optional-locks", ...words];
  return spawnSync("git", all, { cwd, input, env: environment(), encoding: "utf8", maxBuffer: Infinity });
}

interface Entry {
  /** "S" for skip-worktree, and in lower case for assume-unchanged. */
  readonly tag: string;
  readonly mode: string;
  readonly hash: string;
  /** An absolute path. */
  readonly path: string;
}

export class WorkTree {
  readonly #top: string;
  /** The files that Git does not look at. */
  readonly #marked: readonly Entry[];
  /** Those that are checked out, each with the commit that it should have. */
  readonly #submodules: readonly (readonly [WorkTree, commit: string])[];

  constructor(top: string) {
    this.#top = top;
    const listing = this.#output(["ls-files", "-z", "-v", "--stage"]) ?? "";
    const entries = [...listing.matchAll(/(?<=^|\0)(\S) (\d+) (\w+) \d\t([^\0]+)/g)].map(
      ([, tag = "", mode = "", hash = "", name = ""]) => ({ tag, mode, hash, path: join(top, name) }),
    );
    this.#marked = entries.filter(({ tag, mode }) => /[a-zS]/.test(tag) && mode !== MODES.submodule);
    this.#submodules = entries
      .filter(({ mode, path }) => mode === MODES.submodule && existsSync(join(path, ".git")))
      .map(({ path, hash }) => [new WorkTree(path), hash]);
  }

  /** Whether a tracked file has uncommitted changes, here or in a submodule. True if Git cannot say. */
  get isDirty(): boolean {
    const status = ["status", "--porcelain", "--untracked-files=no", "--ignore-submodules=dirty"];
    return this.#output(status) !== "" || this.#hidesChange() || this.changedSubmodules.length > 0;
  }

  /** The absolute paths of the submodules that are at another commit, or are dirty. */
  get changedSubmodules(): readonly string[] {
    return this.#submodules
      .filter(([tree, commit]) => tree.#output(["rev-parse", "HEAD"])?.trim() !== commit || tree.isDirty)
      .map(([tree]) => tree.#top);
  }

  /** Those of the absolute `paths` that Git does not track: either the ignored ones or the others. */
  untrackedAmong(paths: readonly string[], kind: "ignored" | "new"): readonly string[] {
    const own = paths.filter((path) => isInside(this.#top, path));
    if (own.length === 0) return [];
    const flags = ["-z", "--others", "--exclude-standard", ...(kind === "ignored" ? ["--ignored"] : [])];
    const names = this.#output(["--literal-pathspecs", "ls-files", ...flags, "--", ...own]) ?? "";
    return [
      ...names.split("\0").flatMap((name) => (name ? join(this.#top, name) : [])),
      ...this.#submodules.flatMap(([tree]) => tree.untrackedAmong(own, kind)),
    ];
  }

  #hidesChange(): boolean {
    if (existsSync(join(this.#top, ".git", OWN_MARKS))) return false;
    // A sparse checkout leaves files out.
    const marked = this.#marked.filter(({ tag, path }) => !/s/i.test(tag) || statsOf(path, lstatSync));
    const files = marked.filter(({ mode }) => mode !== MODES.link);
    const lines = (field: "path" | "hash"): string => files.map((each) => `${each[field]}\n`).join("");
    return (
      (files.length > 0 && this.#output(["hash-object", "--stdin-paths"], lines("path")) !== lines("hash")) ||
      marked.some(
        ({ mode, hash, path }) =>
          mode === MODES.link && targetOf(path) !== this.#output(["cat-file", "blob", hash]),
      )
    );
  }

  /** Undefined if Git has failed. */
  #output(words: readonly string[], input?: string): string | undefined {
    const { status, stdout } = git(this.#top, words, input);
    return status === 0 ? stdout : undefined;
  }
}
