/** The files in which a checkout differs from the working tree, and whether a test would miss that difference. */
import { readFileSync, rmSync } from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { cacheDirectory } from "../../cluster/cache-directory.ts";
import { hasCode } from "../../cluster/docker/dockerfile/local-files.ts";
import { isFile, isInside, plainTextOf, slashed, statsOf, targetOf, textOf } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { readProc, treeOf } from "../../cluster/proc.ts";
import { WATCHING } from "../../cluster/used-files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Outsider } from "../run/origins.ts";
import { filesFrom } from "../store/fingerprint.ts";
import type { Repository } from "./repository.ts";
import { Untestable } from "./scratch.ts";

/** Documentation, and the hidden files with which Git, editors and CI are set up. */
const DOCUMENT =
  /(^|\/)(\.|(LICENSE|NOTICE|README|CHANGELOG|AUTHORS)[^/]*$)|^docs?\/|\.(md|rst|adoc|png|jpe?g|svg|pdf)$/;
const DATA =
  /\.(ya?ml|jsonl?|toml|conf|cfg|cnf|ini|properties|env|xml|html|log|txt|edn|csv|lock|pem|crt|key)$/;
/** Faultline's suites, studies, plans and saved bugs have one of these fields at their top. */
const OF_FAULTLINE =
  /(?:^|[{,]\s*(?="))"?(matrices|workload|faults|script|steps)"?:|schemas\/\w+\.schema\.json/m;
const COMPILED = /\.(go|rs|c|cc|cpp|h|hpp|java|kt|scala|cs|zig|swift|hs|ml|erl)$/;
const SAMPLING_MS = 500;

/** The tests of a checkout have run code of the working tree, so their results say nothing about the checkout. */
export class ForeignCode extends Untestable {}

export class Changes {
  readonly #repository: Repository;
  readonly #checkout: string;
  readonly #store: string;
  /** Relative to the top of the repository. */
  readonly #names: readonly string[];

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

  /** Throws Untestable if a changed file may be a source of one of `outsiders`, which no build has made. */
  refuse(outsiders: readonly Outsider[], ownFiles: readonly string[]): void {
    if (outsiders.length === 0) return;
    const isSource = this.#sourceTest(ownFiles);
    const changed = this.#names.filter(isSource);
    // A repository without any code only tests somebody else's server.
    if (![...changed, ...this.#repository.files].some((name) => !DATA.test(name) && isSource(name))) return;
    for (const { kind, name, beside } of outsiders) {
      const [source] = changed.filter(
        (each) => beside === "nothing" || (beside === "code" && COMPILED.test(each)),
      );
      if (source !== undefined)
        throw new Untestable(
          `it differs from the working tree in ${source}, but nothing builds the ${kind} ${name}, which lies outside the repository, so every commit would run the same code`,
          `Give the command that builds the ${kind} with --build. If the ${kind} is not built from this repository, say so with --build true`,
        );
    }
  }

  /**
   * Passes the variables for a command of tests to `run`. Rejects with ForeignCode if the tests have used code of the
   * working tree. Faultline notes the files that it hands to nodes, and Linux shows those of running processes.
   */
  async watch(run: (variables: NodeJS.ProcessEnv) => Promise<void>): Promise<void> {
    if (this.#names.length === 0) return run({});
    const { top } = this.#repository;
    const log = `${this.#checkout}-used`;
    rmSync(log, { force: true });
    const seen = new Set<string>();
    const timer = setInterval(() => {
      for (const file of treeOf(process.pid).slice(1).flatMap(filesOfProcess)) seen.add(file);
    }, SAMPLING_MS);
    const [outcome] = await Promise.allSettled([run({ [WATCHING.folder]: top, [WATCHING.log]: log })]);
    clearInterval(timer);
    const noted = textOf(log)?.split("\n").filter(Boolean) ?? [];
    const foreign = [...noted, ...[...seen].filter(isFile)].find((path) => this.#isForeign(path));
    if (foreign !== undefined)
      throw new ForeignCode(
        `its tests have used ${foreign} of your working tree in place of its own`,
        "Make the program or the config that computes this path find the file relative to itself",
      );
    if (outcome.status === "rejected") throw outcome.reason;
  }

  /** Whether the path leads to a changed file, or to a program that Git ignores and that may be built from one. */
  #isForeign(path: string): boolean {
    const { top } = this.#repository;
    if (!isInside(top, path) || isInside(resolve(this.#checkout, ".."), path)) return false;
    if (this.#names.some((name) => isInside(path, join(top, name)))) return true;
    const isTool =
      path === process.execPath ||
      /(^|\/)(node_modules\/|\.)/.test(slashed(relative(top, path))) ||
      [this.#store, cacheDirectory(), resolve(program("src/cli/main"), "../../..")].some((folder) =>
        isInside(folder, path),
      );
    return !isTool && isFile(path) && hasCode(path) && !this.#repository.tracks(path);
  }

  /** No source is a document, a file of Faultline's, or a file that the config imports or names as settings. */
  #sourceTest(ownFiles: readonly string[]): (name: string) => boolean {
    const tops = [this.#repository.top, this.#checkout];
    const own = tops.flatMap((top) =>
      ownFiles
        .map((name) => join(top, name))
        .filter(isFile)
        .flatMap((entry) => [...filesFrom(entry)])
        .map(([file, text]) => ({ name: slashed(relative(top, file)), text })),
    );
    const isSettings = (name: string): boolean =>
      own.some(({ text }) => text.includes(basename(name))) ||
      tops.some((top) => OF_FAULTLINE.test(plainTextOf(join(top, name)) ?? ""));
    return (name) =>
      !DOCUMENT.test(name) &&
      !own.some((each) => each.name === name) &&
      !(DATA.test(name) && isSettings(name));
  }
}

/** Git has compared a submodule by its content. */
function isSame(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => statsOf(path));
  if (targetOf(one) !== undefined) return targetOf(one) === targetOf(other);
  if (!a?.isFile() || !b?.isFile()) return a === b;
  return a.size === b.size && unlessThrown(() => readFileSync(one).equals(readFileSync(other))) === true;
}

/** Its program, its libraries, and its arguments as paths. */
function filesOfProcess(pid: number): string[] {
  const cwd = targetOf(`/proc/${pid}/cwd`) ?? "/";
  const words = readProc(pid, "cmdline").split("\0");
  return [...(readProc(pid, "maps").match(/(?<= )\/.*/g) ?? []), ...words.map((word) => resolve(cwd, word))];
}
