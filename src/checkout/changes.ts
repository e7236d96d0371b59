/** The files in which a checkout differs from the working tree, and whether a test would miss that difference. */
import { readFileSync, realpathSync, rmSync, utimesSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { cacheDirectory } from "../../cluster/cache-directory.ts";
import { hasCode } from "../../cluster/docker/dockerfile/local-files.ts";
import { isFile, isInside, namesIn, slashed, statsOf, targetOf, textOf } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { readProc, treeOf } from "../../cluster/proc.ts";
import { WATCHING } from "../../cluster/used-files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Repository } from "./repository.ts";
import { Untestable } from "./scratch.ts";
import { Sources } from "./sources.ts";

const SAMPLING_MS = 500;

/** The tests of a checkout have run code of the working tree, so their results say nothing about the checkout. */
export class ForeignCode extends Untestable {}

export class Changes {
  readonly #repository: Repository;
  readonly #checkout: string;
  readonly #scratch: string;
  readonly #store: string;
  /** Relative to the top of the repository. */
  readonly #names: readonly string[];

  /** `checkout` must have its files as they were checked out. It lies in `scratch`. `store` is an absolute path. */
  constructor(repository: Repository, commit: string, checkout: string, scratch: string, store: string) {
    this.#repository = repository;
    this.#checkout = checkout;
    this.#scratch = scratch;
    this.#store = store;
    const { top } = repository;
    const hasOnlyResults = isInside(top, store) && !repository.tracks(store);
    // Git also lists a file whose time alone has changed.
    this.#names = [...new Set(repository.changedSince(commit))]
      .filter((name) => !(hasOnlyResults && isInside(store, join(top, name))))
      .filter((name) => !isInside(join(top, name), scratch) && !isInside(scratch, join(top, name)))
      .filter((name) => !isSame(join(top, name), join(checkout, name)));
  }

  /** `ownFiles` are the config, the system and the suite. */
  sources(ownFiles: readonly string[]): Sources {
    return new Sources([this.#repository.top, this.#checkout], this.#names, this.#repository.files, ownFiles);
  }

  /** Makes the changed files of a checkout look edited, since `make` leaves a program alone that is newer than its sources. */
  touch(checkout: string): void {
    for (const file of this.#names.map((name) => join(checkout, name)))
      if (isFile(file) && realpathSync(file) === file) utimesSync(file, new Date(), new Date());
  }

  get isEmpty(): boolean {
    return this.#names.length === 0;
  }

  /**
   * For tests that can reach the working tree. Passes further variables to `run`, and rejects with ForeignCode if it has
   * used code there. Faultline notes the files that it hands to nodes, and Linux shows those of running processes. A brief
   * read by a process goes unseen.
   */
  async watch(run: (variables: NodeJS.ProcessEnv) => Promise<void>): Promise<void> {
    if (this.isEmpty) return run({});
    const log = join(this.#scratch, "used");
    rmSync(log, { force: true });
    const seen = new Set<string>();
    const timer = setInterval(() => {
      for (const file of treeOf(process.pid).slice(1).flatMap(filesOfProcess)) seen.add(file);
    }, SAMPLING_MS);
    const [outcome] = await Promise.allSettled([
      run({ [WATCHING.folder]: this.#repository.top, [WATCHING.log]: log }),
    ]);
    clearInterval(timer);
    const noted = textOf(log)?.split("\n").filter(Boolean) ?? [];
    const foreign = [...noted, ...[...seen].filter(isFile)].find((path) => this.#isForeign(resolve(path)));
    if (foreign !== undefined)
      throw new ForeignCode(
        `its tests have used ${foreign} of your working tree in place of its own`,
        "Make the program or the config find the file relative to itself",
      );
    if (outcome.status === "rejected") throw outcome.reason;
  }

  /** Whether the path leads to a changed file, or to a program that Git ignores and that may be built from a changed file. */
  #isForeign(path: string): boolean {
    const { top } = this.#repository;
    if (!isInside(top, path) || isInside(this.#scratch, path)) return false;
    if (this.#names.some((each) => isInside(path, join(top, each)))) return true;
    const name = slashed(relative(top, path));
    const isTool =
      path === process.execPath ||
      /(^|\/)(node_modules\/|\.)/.test(name) ||
      [this.#store, cacheDirectory(), resolve(program("src/cli/main"), "../../..")].some((folder) =>
        isInside(folder, path),
      );
    return !isTool && isFile(path) && hasCode(path) && !this.#repository.tracks(path);
  }
}

/** Git has compared a submodule by its content. */
function isSame(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => statsOf(path));
  if (targetOf(one) !== undefined) return targetOf(one) === targetOf(other);
  if (!a?.isFile() || !b?.isFile()) return a === b;
  return a.size === b.size && unlessThrown(() => readFileSync(one).equals(readFileSync(other))) === true;
}

/** Its program, its libraries, its open files, and its arguments as paths. */
function filesOfProcess(pid: number): string[] {
  const cwd = targetOf(`/proc/${pid}/cwd`) ?? "/";
  const words = readProc(pid, "cmdline").split("\0");
  const open = namesIn(`/proc/${pid}/fd`).flatMap((number) => targetOf(`/proc/${pid}/fd/${number}`) ?? []);
  return [
    ...(readProc(pid, "maps").match(/(?<= )\/.*/g) ?? []),
    ...open,
    ...words.map((word) => resolve(cwd, word)),
  ];
}
