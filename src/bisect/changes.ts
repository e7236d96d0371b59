/** The files in which a checkout differs from the working tree, and whether a test would miss that difference. */
import { existsSync, readFileSync, realpathSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { devNull } from "node:os";
import { dirname, join, relative, resolve, sep } from "node:path";
import { cacheDirectory } from "../../cluster/cache-directory.ts";
import { hasCode } from "../../cluster/docker/dockerfile/local-files.ts";
import { isFile, isInside, namesIn, slashed, statsOf, targetOf, textOf } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { readProc, treeOf } from "../../cluster/proc.ts";
import { COVER, HOOKS, hookVariables, WATCHING } from "../../cluster/used-files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { writeHooks } from "./hooks.ts";
import { foldersOfFaultline } from "./own-packages.ts";
import type { Repository } from "./repository.ts";
import { Untestable } from "./scratch.ts";
import { Sources } from "./sources.ts";
import type { Purpose } from "./variables.ts";

const SAMPLING_MS = 500;
const INSTALLED = /(^|\/)(node_modules|site-packages)\//;

/** The tests of a checkout have run code of the working tree, so their results say nothing about the checkout. */
export class ForeignCode extends Untestable {}

export class Changes {
  readonly #repository: Repository;
  readonly #checkout: string;
  readonly #store: string;
  /** Relative to the top of the repository. */
  readonly #names: readonly string[];
  /** The lines of `COVER.builds` so far. */
  readonly #builds: string[] = [];

  /** `checkout` must have its files as they were checked out. `store` is an absolute path. */
  constructor(repository: Repository, commit: string, checkout: string, store: string) {
    this.#repository = repository;
    this.#checkout = checkout;
    this.#store = store;
    const { top } = repository;
    const hasOnlyResults = isInside(top, store) && !repository.tracks(store);
    // Git also lists a file whose time alone has changed.
    this.#names = [...new Set(repository.changedSince(commit))]
      .filter((name) => !(hasOnlyResults && isInside(store, join(top, name))))
      .filter(
        (name) => !isInside(join(top, name), checkout) && !isInside(resolve(checkout, ".."), join(top, name)),
      )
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

  /** The module that makes a process of Node note what it opens while it is watched. */
  get nodeHook(): string {
    return join(`${this.#checkout}-hooks`, HOOKS.node);
  }

  /**
   * Adds to the `variables` of a command, and passes them to `run`. Rejects with ForeignCode if it has used code of the
   * working tree. Faultline notes the files that it hands to nodes, Node and Python note those that they open, and Linux
   * shows those of running processes. A brief read by another program would go unseen, so real nodes and builds find the
   * checkout's content in the changed files. `warn` is told about the nodes for which the machine does not allow that.
   */
  async watch(
    purpose: Purpose,
    variables: NodeJS.ProcessEnv,
    run: (variables: NodeJS.ProcessEnv) => Promise<void>,
    warn: (message: string) => void,
  ): Promise<void> {
    const { top } = this.#repository;
    const hooks = dirname(this.nodeHook);
    const opened = writeHooks(hooks, top, this.#repository.filesNamed(["*.py"]).length > 0);
    const hooked = {
      ...variables,
      ...(purpose === "build" && hookVariables(variables, true, hooks)),
      [WATCHING.hooks]: hooks,
    };
    // The hooks cost a little time, which must not favor one side of a comparison.
    if (this.#names.length === 0) return run(hooked);
    const log = `${this.#checkout}-used`;
    const uncovered = join(hooks, COVER.uncovered);
    const builds = join(hooks, COVER.builds);
    for (const file of [log, uncovered, builds]) rmSync(file, { force: true });
    const replaceable = this.#names.filter((name) => this.#isReplaceable(name));
    writeFileSync(join(hooks, COVER.mounts), this.#cover(this.#names));
    writeFileSync(join(hooks, COVER.buildMounts), this.#cover(replaceable));
    const seen = new Set<string>();
    const timer = setInterval(() => {
      for (const file of treeOf(process.pid).slice(1).flatMap(filesOfProcess)) seen.add(file);
    }, SAMPLING_MS);
    const [outcome] = await Promise.allSettled([
      run({ ...hooked, [WATCHING.folder]: top, [WATCHING.log]: log }),
    ]);
    clearInterval(timer);
    const pathsIn = (file: string): string[] => textOf(file)?.split("\n").filter(Boolean) ?? [];
    this.#builds.push(...pathsIn(builds));
    const foreign = [
      ...pathsIn(log),
      ...pathsIn(opened).filter((path) => path.endsWith(sep) || isFile(path)),
      ...[...seen].filter(isFile),
    ].find((path) => this.#isForeign(resolve(path), purpose));
    if (foreign !== undefined)
      throw new ForeignCode(
        `its ${purpose === "test" ? "tests have" : "config or build has"} used ${foreign} of your working tree in place of its own`,
        "Make the program or the config that computes this path find the file relative to itself",
      );
    if (outcome.status === "rejected") throw outcome.reason;
    for (const name of new Set(pathsIn(uncovered)))
      warn(
        `not checked: whether ${name} reads files of your working tree by a path that it computes, since Faultline may mount nothing here; run as root, or with --place simulated or docker`,
      );
  }

  /** The changed files that a build so far may have read in the working tree without Faultline's knowledge. */
  openToBuilds(): string[] {
    if (this.#builds.length === 0) return [];
    return this.#names.filter((name) => this.#builds.includes("false") || !this.#isReplaceable(name));
  }

  /** Whether a mount can put the checkout's version of a file in the place of the working tree's. */
  #isReplaceable(name: string): boolean {
    return isPlainFile(join(this.#repository.top, name)) && isFile(join(this.#checkout, name));
  }

  /** The lines of an fstab. A file that only the working tree has becomes empty. */
  #cover(names: readonly string[]): string {
    const escaped = (path: string): string =>
      path.replace(/[ \t\n\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, "0")}`);
    return names
      .map((name) => [join(this.#checkout, name), join(this.#repository.top, name)] as const)
      .filter(([, changed]) => isPlainFile(changed))
      .map(([own, changed]) => `${isFile(own) ? escaped(own) : devNull} ${escaped(changed)} none bind\n`)
      .join("");
  }

  /** Whether the path leads to a changed file, to a package in another version, or to a program that Git ignores and that may be built from a changed file. */
  #isForeign(path: string, purpose: Purpose): boolean {
    const { top } = this.#repository;
    if (!isInside(top, path) || isInside(resolve(this.#checkout, ".."), path)) return false;
    const name = slashed(relative(top, path));
    const own = join(this.#checkout, name);
    const isChanged = this.#names.some((each) => isInside(path, join(top, each)));
    // A build may use tools that only the working tree has.
    if (purpose === "build") return isChanged && existsSync(own);
    if (isChanged) return true;
    // pnpm has a folder for each version.
    if (
      INSTALLED.test(name) &&
      isFile(path) &&
      (isFile(own) || name.includes(".pnpm/")) &&
      !isSame(path, own)
    )
      return !foldersOfFaultline().some((folder) => isInside(folder, realpathSync(path)));
    const isTool =
      path === process.execPath ||
      /(^|\/)(node_modules\/|\.)/.test(name) ||
      [this.#store, cacheDirectory(), resolve(program("src/cli/main"), "../../..")].some((folder) =>
        isInside(folder, path),
      );
    return !isTool && isFile(path) && hasCode(path) && !this.#repository.tracks(path);
  }
}

function isPlainFile(path: string): boolean {
  return isFile(path) && targetOf(path) === undefined;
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
