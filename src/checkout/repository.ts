/** Reads a Git repository. Only `assumeUnchanged` writes, and is meant for checkouts. */
import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { gitRefusalIn } from "../store/git/refusal.ts";
import { git, WorkTree } from "../store/git/work-tree.ts";

export interface Submodule {
  readonly path: string;
  readonly commit: string;
}

export class Repository {
  /** The top folder of its work tree. */
  readonly top: string;
  readonly #gitDirectory: string | undefined;

  /** With a `gitDirectory`, the work tree need not exist, as that of a removed submodule does not. */
  constructor(top: string, gitDirectory?: string) {
    this.top = top;
    this.#gitDirectory = gitDirectory;
  }

  /** The one that `folder` lies in, which `command` needs. Throws UsageError. */
  static around(folder: string, command = "bisect"): Repository {
    const { status, stdout, stderr, error } = git(folder, ["rev-parse", "--show-toplevel"]);
    if (error !== undefined) throw new UsageError(`${command} needs the command git; install it`);
    if (status === 0) return new Repository(resolve(stdout.trim()));
    const refusal = gitRefusalIn(folder);
    if (refusal !== undefined) throw new UsageError(`${refusal.why}. ${refusal.remedy}`);
    const reason = stderr.split("\n")[0]?.replace(/^fatal: /, "");
    throw new UsageError(`${reason}; run ${command} in a Git checkout of the project`);
  }

  /** The full hash of a commit, unless the repository lacks it. */
  commitOf(revision: string): string | undefined {
    return this.#lines("rev-parse", "--verify", "--quiet", "--end-of-options", `${revision}^{commit}`)[0];
  }

  /** Whether `older` is `newer` or one of its ancestors. */
  isAncestor(older: string, newer: string): boolean {
    return this.#git(["merge-base", "--is-ancestor", older, newer]).status === 0;
  }

  mergeBase(one: string, other: string): string | undefined {
    return this.#lines("merge-base", one, other)[0];
  }

  /** Those that are no ancestors of the others. */
  newestOf(commits: readonly string[]): readonly string[] {
    return commits.length < 2 ? commits : this.#lines("merge-base", "--independent", ...commits);
  }

  /** The commit, its first parent, that one's first parent, and so on. */
  lineOf(commit: string): readonly string[] {
    return this.#lines("rev-list", "--first-parent", commit, "--");
  }

  /** The commits that lead to `bad` and to none of `good`, each before its parents. With `paths`, only those that change one. */
  between(good: readonly string[], bad: string, paths: readonly string[] = []): readonly string[] {
    const literal = paths.map((path) => `:(literal)${path}`);
    return this.#lines("rev-list", "--topo-order", bad, "--not", ...good, "--", ...literal);
  }

  /** The same commits in the order of `git bisect`: first those that divide them most evenly. */
  midpoints(good: readonly string[], bad: string): readonly string[] {
    const lines = this.#lines("rev-list", "--bisect-all", bad, "--not", ...good, "--");
    return lines.map((line) => line.split(" ")[0] as string);
  }

  subjectOf(commit: string): string {
    return this.#lines("rev-list", "--max-count=1", "--format=%s", commit, "--")[1] ?? "";
  }

  /** When it was committed, in ISO 8601. */
  timeOf(commit: string): string {
    const seconds = this.#lines("rev-list", "--max-count=1", "--format=%ct", commit, "--")[1];
    return new Date(1_000 * Number(seconds)).toISOString();
  }

  isTag(name: string): boolean {
    return this.commitOf(`refs/tags/${name.replace(/^(refs\/)?tags\//, "")}`) !== undefined;
  }

  /** The content of a file, unless the commit lacks that file. */
  textOf(commit: string, path: string): string | undefined {
    return this.has(commit, path) ? this.#output(["cat-file", "blob", `${commit}:${path}`]) : undefined;
  }

  /** The paths in which it differs from its first parent. */
  filesOf(commit: string): readonly string[] {
    const parent = this.commitOf(`${commit}^`) ?? "--root";
    return this.#fields("diff-tree", "-r", "-z", "--name-only", "--no-commit-id", parent, commit);
  }

  /** The tracked files. */
  get files(): readonly string[] {
    return this.#fields("ls-files", "-z");
  }

  /** The tracked files that the work tree lacks. */
  get deleted(): readonly string[] {
    return this.#fields("ls-files", "-z", "--deleted");
  }

  /** The tracked files that have one of these names, in any folder or submodule. A name may have a star. */
  filesNamed(names: readonly string[]): readonly string[] {
    const patterns = names.map((name) => `:(glob)**/${name}`);
    return this.#fields("ls-files", "-z", "--recurse-submodules", "--", ...patterns);
  }

  /** The names of the filters that change files when they are checked out. */
  get filters(): readonly string[] {
    const settings = this.#lines("config", "--get-regexp", "^filter\\..*\\.(smudge|process)$");
    return [
      ...new Set(settings.flatMap((line) => /^filter\.(.*?)\.(?:smudge|process) ./.exec(line)?.[1] ?? [])),
    ];
  }

  /** Those of the `files` to which one of the `filters` applies. */
  filteredAmong(files: readonly string[], filters: readonly string[]): readonly string[] {
    const fields = this.#output(["check-attr", "-z", "--stdin", "filter"], files).split("\0");
    return files.filter((_, i) => filters.includes(fields[3 * i + 2] as string));
  }

  /** Makes Git overlook the changes of these tracked files, or else of all that have any. */
  assumeUnchanged(files: readonly string[] = this.#fields("ls-files", "-z", "--modified")): void {
    this.#output(["update-index", "--assume-unchanged", "-z", "--stdin"], files);
  }

  /** The branches and tags, each as its hash and its name. */
  get refs(): readonly string[] {
    const kinds = ["heads", "remotes", "tags", "replace"].map((kind) => `refs/${kind}`);
    return this.#lines("for-each-ref", "--format=%(objectname) %(refname)", ...kinds);
  }

  /** The text files of a commit that contain `text`. */
  filesWith(text: string, commit: string): readonly string[] {
    const found = this.#fields(
      "grep",
      "-I",
      "-l",
      "-z",
      "--no-recurse-submodules",
      "-F",
      "-e",
      text,
      commit,
      "--",
    );
    return found.map((entry) => entry.slice(commit.length + 1));
  }

  has(commit: string, path: string): boolean {
    return this.#git(["cat-file", "-e", `${commit}:${path}`]).status === 0;
  }

  /** Those of the index. */
  get submodules(): readonly Submodule[] {
    return submodulesIn(this.#fields("ls-files", "-z", "--stage"));
  }

  submodulesOf(commit: string): readonly Submodule[] {
    return submodulesIn(this.#fields("ls-tree", "-r", "-z", commit));
  }

  /** The names of a commit's submodules, by their paths. A submodule keeps its name when it is moved. */
  submoduleNames(commit: string): ReadonlyMap<string, string> {
    if (!this.has(commit, ".gitmodules")) return new Map();
    const settings = this.#fields("config", "-z", `--blob=${commit}:.gitmodules`, "--get-regexp", "\\.path$");
    return new Map(settings.map((entry) => entry.split("\n").reverse() as [string, string]));
  }

  get gitDirectory(): string {
    return this.#gitDirectory ?? (this.#lines("rev-parse", "--absolute-git-dir")[0] as string);
  }

  /** The absolute path of one of Git's own files, such as "objects". */
  pathOf(name: string): string {
    return resolve(this.top, this.#lines("rev-parse", "--git-path", name)[0] ?? "");
  }

  tracks(path: string): boolean {
    return this.#fields("ls-files", "-z", "--", `:(literal)${path}`).length > 0;
  }

  /** The paths at which the work tree may differ from `commit`, with the untracked files that Git does not ignore. */
  changedSince(commit: string): readonly string[] {
    // Git does not look at files that are marked as unchanged.
    const marked = this.#fields("ls-files", "-z", "-v").filter((entry) => /^[a-zS]/.test(entry));
    return [
      ...this.#fields("diff-index", "-z", "--name-only", "--ignore-submodules=none", commit, "--"),
      ...marked.map((entry) => entry.slice(2)),
      ...new WorkTree(this.top).changedSubmodules.map((path) => relative(this.top, path)),
      ...this.#fields("ls-files", "-z", "--others", "--exclude-standard", "--exclude=node_modules"),
    ];
  }

  get emptyTree(): string {
    return this.#lines("hash-object", "-t", "tree", "--stdin")[0] as string;
  }

  /** Whether it was cloned with a filter, and so fetches objects on demand. */
  get isPartial(): boolean {
    return (
      this.#lines("config", "--get-regexp", "^(remote\\..*\\.promisor|extensions\\.partialclone)$").length > 0
    );
  }

  get isShallow(): boolean {
    return this.#lines("rev-parse", "--is-shallow-repository")[0] === "true";
  }

  /** Whether a tracked file has uncommitted changes. */
  get isDirty(): boolean {
    return new WorkTree(this.top).isDirty;
  }

  #lines(...words: readonly string[]): string[] {
    return this.#output(words).split("\n").filter(Boolean);
  }

  #fields(...words: readonly string[]): string[] {
    return this.#output(words).split("\0").filter(Boolean);
  }

  /** Status 1 is Git's "no". Any other failure must not be taken for an empty history. */
  #output(words: readonly string[], input: readonly string[] = []): string {
    const { status, stdout, stderr, error } = this.#git(words, input.map((name) => `${name}\0`).join(""));
    if (status === 0 || status === 1) return stdout;
    throw new UsageError(`git ${words[0]} failed in ${this.top}: ${error?.message ?? stderr.trim()}`);
  }

  #git(words: readonly string[], input?: string) {
    if (this.#gitDirectory === undefined) return git(this.top, words, input);
    const tree = existsSync(this.top) ? this.top : this.#gitDirectory;
    return git(tree, [`--git-dir=${this.#gitDirectory}`, `--work-tree=${tree}`, ...words], input);
  }
}

/** Reads the entries of `ls-tree` or `ls-files --stage`. */
function submodulesIn(entries: readonly string[]): Submodule[] {
  return entries.flatMap((entry) => {
    const [, commit, path = ""] = /^160000 (?:commit )?(\w+)(?: \d)?\t(.*)/s.exec(entry) ?? [];
    return commit === undefined ? [] : { path, commit };
  });
}
