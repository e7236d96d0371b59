/** A temporary checkout of the project, with its packages and its build, in which Faultline's commands run. */
import {
  existsSync,
  lstatSync,
  readFileSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { delimiter, join } from "node:path";
import { isFile, isInside, plainTextOf, statsOf } from "../../cluster/files.ts";
import { onPath, program } from "../../cluster/installation.ts";
import { coverOfBuild } from "../../cluster/processes/build-cover.ts";
import { quoted } from "../../cluster/shell.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { PlanInput } from "../../core/plan.ts";
import { buildIn, buildScriptIn, loaderIn, placesOf, splitLoader } from "../project/package-manager.ts";
import type { Outsider } from "../run/origins.ts";
import { isOfSystemPackage } from "../run/outside/system-packages.ts";
import { Changes, ForeignCode } from "./changes.ts";
import { checkOut } from "./checkout.ts";
import type { Layout } from "./layout.ts";
import { forgetBuilds } from "./leftovers.ts";
import { Outside } from "./outside.ts";
import { manifestIn, Packages } from "./packages.ts";
import { Python } from "./python.ts";
import { pathsIn, Relocation } from "./relocation.ts";
import { Repository } from "./repository.ts";
import { type Line, type Scratch, Untestable } from "./scratch.ts";
import { copyVariables, isCommonPath, redirectPaths } from "./surroundings.ts";
import type { Survey } from "./survey.ts";
import { type Purpose, variablesFor } from "./variables.ts";

export interface Recipe extends Layout {
  /** The line of `--build`. */
  readonly build: string | undefined;
  /** The absolute path of the user's store. */
  readonly store: string;
  /** What the tests run outside the repository, according to the config of the working tree. */
  readonly outsiders: readonly Outsider[];
  warn(message: string): void;
}

const MAIN = "src/cli/main";
const UNBUILT = "it does not build";
/** With such a line of `--build`, the user says that there is nothing to build. */
const NO_BUILD = /^\s*(true|:)\s*$/;

export class WorkingCopy {
  readonly top: string;
  /** The folder of the project. */
  readonly cwd: string;
  readonly #recipe: Recipe;
  readonly #repository: Repository;
  readonly #scratch: Scratch;
  readonly #packages: Packages;
  readonly #relocation: Relocation;
  readonly #python: Python;
  /** The folder for what the checkout's commands need outside the checkout. */
  readonly #annex: string;
  readonly #warnings = new Set<string>();
  /** What the tests get in place of the variables of this process. */
  #variables: NodeJS.ProcessEnv = {};
  #changes: Changes | undefined;
  /** In a comparison, the files in which the two sides differ. */
  #differences: Changes | undefined;
  readonly #outside: Outside;
  /** The plans whose system has its own `build` for something outside the checkout. */
  #selfBuilding: readonly PlanInput[] = [];
  #buildsOutside = false;
  #isClean = false;

  /** `name` is that of its folder in `scratch`. */
  constructor(name: string, recipe: Recipe, repository: Repository, scratch: Scratch) {
    this.top = join(scratch.path, name);
    this.cwd = join(this.top, recipe.folder);
    this.#recipe = recipe;
    this.#repository = repository;
    this.#scratch = scratch;
    this.#packages = new Packages(repository, recipe.folder, this.top);
    this.#relocation = new Relocation(repository.top, this.top);
    this.#annex = `${this.top}-annex`;
    this.#python = new Python(repository, this.#relocation, this.#annex);
    this.#outside = new Outside(recipe.build);
  }

  /**
   * `amend` may change the files before they are built. Packages that `sibling` has installed are not installed again.
   * Rejects with Untestable. `survey` and `requireOwnCode` must follow before any test.
   */
  async prepare(commit: string, amend?: () => void, sibling?: WorkingCopy): Promise<void> {
    const { folder, build, ownFiles, store, outsiders } = this.#recipe;
    const { signal } = this.#scratch;
    rmSync(this.#annex, { recursive: true, force: true });
    await checkOut(this.#repository, commit, this.top, this.#scratch);
    amend?.();
    if (!existsSync(this.cwd)) throw new Untestable(`it has no folder ${folder}`);
    const changes = new Changes(this.#repository, commit, this.top, store);
    this.#changes = changes;
    // The working tree does not differ from itself, but would run what the build of its sibling has left.
    this.#differences = sibling ? sibling.#changes : changes;
    for (const warning of copyVariables(this.#repository, commit, this.top, folder)) this.#warn(warning);
    const checkout = new Repository(this.top);
    forgetBuilds(this.top);
    await this.#python.copyEnvironments(folder, this.#config, signal);
    redirectPaths(this.#relocation, ownFiles);
    // A project that commits its packages has got them with its files.
    if (![this.top, this.cwd].some((each) => checkout.tracks(join(each, "node_modules")))) {
      const run = (failure: string, line: Line, cwd: string) =>
        this.#run(failure, line, cwd, this.#packages.hasScripts);
      const committed = checkout.filesNamed(["node_modules/**"]);
      await this.#packages.provide({ run, signal }, sibling ? sibling.#packages : undefined, committed);
    }
    if (this.#isClone && (build === undefined || this.cwd !== this.top))
      await this.#run(UNBUILT, buildIn(this.top), this.top);
    await this.#outside.beforeBuild(outsiders, sibling ? sibling.#outside : undefined);
    await this.#build();
    const variables = this.#variablesFor("test");
    const imports = this.#python.redirection(variables, this.#config);
    if (build === undefined) this.#python.requireSamePackages(checkout);
    const PYTHONPATH = [imports, variables.PYTHONPATH ?? process.env.PYTHONPATH]
      .filter(Boolean)
      .join(delimiter);
    this.#variables = { ...variables, ...(imports && { PYTHONPATH }) };
  }

  /** Finds out what `plans` run outside the checkout, and what the build has made of that. No other build may come between. */
  async survey(plans: readonly PlanInput[]): Promise<void> {
    const outsiders = await this.#outsidersOf(plans);
    await this.#outside.afterBuild(outsiders);
    this.#selfBuilding = outsiders.some(({ isBuilt }) => isBuilt) ? plans : [];
    this.#buildsOutside = this.#outside.hasMade || this.#selfBuilding.length > 0;
  }

  /** Throws Untestable if a test might run other code than that of the checkout. `other` is the other side of a comparison. */
  requireOwnCode(other?: WorkingCopy): void {
    const sources = () => (this.#differences as Changes).sources(this.#recipe.ownFiles);
    this.#outside.requireOwn(sources, other ? other.#outside : undefined);
    this.#refuseOutsidePrograms();
    this.#python.requireOwnPackages(
      other ? new Repository(other.top) : this.#repository,
      this.#recipe.folder,
    );
    for (const name of other ? [] : this.#python.sharedWith(this.#repository))
      this.#warn(
        `commits with other requirements run the same ${name} as the working tree, so a change of that package is not checked`,
      );
  }

  /** The programs, images and packages outside the repository that both checkouts run in the same version. */
  sharedWith(other: WorkingCopy): string[] {
    return [
      ...this.#outside.sharedWith(other.#outside),
      ...this.#python.sharedWith(new Repository(other.top), other.#python),
    ];
  }

  /** A clause that says which files its build may have taken from the working tree unseen, if there are any. */
  doubtOfBuild(): string | undefined {
    const changes = this.#changes as Changes;
    const open = changes.openToBuilds();
    if (open.length === 0) return undefined;
    const sources = changes.sources(this.#recipe.ownFiles);
    const [first, ...others] = open.filter((name) => sources.has(name));
    const more = others.length > 0 ? " or other changed files" : "";
    return (
      first &&
      `whether the build of the commit reads ${first}${more} in your working tree by a path that it computes, which would hide the change; a build that uses only relative paths is safe`
    );
  }

  /** Whether its build makes a program or an image outside the checkout, which another checkout's build replaces. */
  get buildsOutside(): boolean {
    return this.#buildsOutside;
  }

  /** Faultline rewrites some files of a checkout, which must not make the results call its commit dirty. */
  ignoreOwnChanges(): void {
    this.#isClean = true;
  }

  /** Builds again after another checkout's build. Rejects with Untestable. */
  rebuild(): Promise<void> {
    return this.#outside.rebuild(async (isReplaced) => {
      if (isReplaced || this.#outside.hasMade) this.#differences?.touch(this.top);
      // A system's own `build` runs again only after a file has changed.
      const [config] = this.#recipe.ownFiles
        .map((name) => join(this.top, name))
        .filter((file) => statsOf(file, lstatSync)?.isFile());
      if (this.#buildsOutside && config) utimesSync(config, new Date(), new Date());
      await this.#build();
      if (isReplaced) await this.#outsidersOf(this.#selfBuilding);
    });
  }

  /** Asks the checkout's own config. If that cannot be loaded, the tests will say why. */
  async #outsidersOf(plans: readonly PlanInput[]): Promise<readonly Outsider[]> {
    const { code, flags, outsiders } = this.#recipe;
    if (code === "faultline" || plans.length === 0) return outsiders;
    const file = `${this.top}-survey.json`;
    const survey: Survey = {
      top: this.top,
      plans: JSON.parse(this.relocated(JSON.stringify(plans))),
      flags: flags.map((flag) => this.relocated(flag)),
    };
    writeFileSync(file, JSON.stringify(survey));
    const line = [process.execPath, join(this.#main(), "../../bisect/survey.js"), file];
    try {
      await this.#watched("build", this.#variables, (all) =>
        this.#scratch.run(UNBUILT, line, this.cwd, [0], all),
      );
    } catch (error) {
      if (error instanceof Untestable && !(error instanceof ForeignCode)) return outsiders;
      throw error;
    }
    const found: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (!Array.isArray(found)) return outsiders;
    // The checkout has its own copies of some programs beside it, and each use of the working tree is watched.
    const isOutside = ({ kind, name }: Outsider): boolean =>
      kind === "image" ||
      ![this.#scratch.path, this.#repository.top].some((folder) => isInside(folder, name));
    return found.filter(isOutside);
  }

  /** Runs the project's own build, if it has one. Rejects with Untestable. */
  async #build(): Promise<void> {
    const { code, build } = this.#recipe;
    const hasScript = buildScriptIn(this.cwd) !== undefined;
    const isBuilt = code !== "project" || (this.#isClone && this.cwd === this.top);
    // The line may name sources by their paths in the working tree, but also tools that only the working tree has.
    const given = build && this.#relocation.text(build, (_, moved) => existsSync(moved));
    const line = given ?? (hasScript && !isBuilt ? buildIn(this.cwd) : undefined);
    if (line && !NO_BUILD.test(String(line))) await this.#run(UNBUILT, line, this.cwd);
  }

  #watched(
    purpose: Purpose,
    variables: NodeJS.ProcessEnv,
    run: (variables: NodeJS.ProcessEnv) => Promise<void>,
  ): Promise<void> {
    return this.#watcher?.watch(purpose, variables, run, (warning) => this.#warn(warning)) ?? run(variables);
  }

  /** The built-in systems have no path to compute. */
  get #watcher(): Changes | undefined {
    return this.#recipe.code === "faultline" ? undefined : this.#changes;
  }

  /** Runs a command of Faultline on the project. Rejects with Untestable unless the command reaches a verdict. */
  faultline(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<void> {
    if (this.#isClean) new Repository(this.top).assumeUnchanged();
    const flags = this.#recipe.flags.map((flag) => this.relocated(flag));
    // The config and the clients run in this process. NODE_OPTIONS would also reach nodes that may load no hook.
    const hook = this.#watcher ? ["--require", this.#watcher.nodeHook] : [];
    return this.test([process.execPath, ...hook, this.#main(), ...words, ...flags], variables);
  }

  /** Gives the checkout's path to the files of the working tree that settings name, such as those of `--set`. */
  relocated(settings: string): string {
    return this.#relocation.text(settings, (path) => existsSync(path));
  }

  /** Runs a command in the environment of the tests. Rejects with Untestable unless its exit code is that of a verdict. */
  test(line: Line, variables: NodeJS.ProcessEnv = {}): Promise<void> {
    // The summary of a CI job is for the result of the user's own command.
    return this.#watched("test", { ...this.#variables, ...variables, GITHUB_STEP_SUMMARY: "" }, (all) =>
      this.#scratch.run("it does not run", line, this.cwd, [0, 1, 2], all),
    );
  }

  #warn(warning: string): void {
    if (!this.#warnings.has(warning) && this.#warnings.add(warning)) this.#recipe.warn(warning);
  }

  /** Runs a build or an installation. Only a command that runs the project's own scripts can compute a path into the working tree. */
  #run(failure: string, line: Line, cwd: string, runsScripts = true): Promise<void> {
    const variables = this.#variablesFor("build");
    if (!runsScripts) return this.#scratch.run(failure, line, cwd, [0], variables);
    return this.#watched("build", variables, (all) =>
      this.#scratch.run(failure, covered(line, coverOfBuild(all)), cwd, [0], all),
    );
  }

  #variablesFor(purpose: Purpose): NodeJS.ProcessEnv {
    const { loader, others } = splitLoader(process.env.NODE_OPTIONS ?? "");
    const own = this.#packages.plugAndPlay;
    // If Plug'n'Play has started this Faultline, a checkout without Plug'n'Play still needs it for Faultline's own packages.
    const hooks = own === undefined ? (purpose === "test" ? loader : "") : loaderIn(own);
    return {
      ...variablesFor(purpose, this.#relocation, join(this.#annex, purpose)),
      NODE_OPTIONS: `${hooks} ${this.#relocation.text(others)}`.trim() || undefined,
    };
  }

  /** The text of the checkout's config, system and suite. */
  get #config(): string {
    return this.#recipe.ownFiles.map((name) => plainTextOf(join(this.top, name)) ?? "").join("\n");
  }

  /**
   * A compiler leaves the paths of the sources in a program, so a program that `go install` has put on the PATH shows
   * where it came from. It belongs to a checkout only if `--build` makes it anew for each turn. Throws Untestable.
   */
  #refuseOutsidePrograms(): void {
    const { top } = this.#repository;
    const { code, build } = this.#recipe;
    if (code !== "project" || isCommonPath(top)) return;
    const config = this.#config;
    const words = [...new Set(config.match(/(?<![\w./-])[a-z][\w.+-]*/gi))];
    const origins = [top, ...(build === undefined && !this.#buildsOutside ? [this.#scratch.path] : [])].map(
      (each) => `${each}/`,
    );
    for (const file of [...words.flatMap((word) => onPath(word) ?? []), ...pathsIn(config)]) {
      if (!isFile(file) || realpathSync(file) === process.execPath) continue;
      if (isInside(this.#scratch.path, file) || this.#relocation.path(file) || plainTextOf(file)) continue;
      const bytes = unlessThrown(() => readFileSync(file));
      if (origins.some((origin) => bytes?.includes(origin)) && !isOfSystemPackage(realpathSync(file), top))
        throw new Untestable(
          `the program ${file} was built from this project but lies outside it, so every commit would run the same code`,
          "Give the command that builds and installs the program with --build",
        );
    }
  }

  /** Whether the checkout is one of Faultline's own source. */
  get #isClone(): boolean {
    return manifestIn(this.top).name === "faultline" && existsSync(join(this.top, `${MAIN}.ts`));
  }

  /**
   * The Raft KV is a part of Faultline, so a commit's own Faultline has the code under test. Plug'n'Play needs the commit's
   * own Faultline too, since one process cannot load the packages of two such installations.
   */
  #main(): string {
    if (this.#isClone) return join(this.top, `dist/${MAIN}.js`);
    const installed = [this.cwd, this.#packages.plugAndPlay ?? this.top]
      .flatMap((folder) => placesOf("faultline", folder))
      .map((folder) => join(folder, `dist/${MAIN}.js`));
    const needsOwn = this.#recipe.code === "faultline" || this.#packages.plugAndPlay !== undefined;
    return (needsOwn && installed.find((file) => existsSync(file))) || program(MAIN);
  }
}

/** Puts the words of `cover` before the command. */
function covered(line: Line, cover: readonly string[]): Line {
  if (typeof line !== "string") return [...cover, ...line];
  return cover.length === 0 ? line : `exec ${quoted([...cover, "/bin/sh", "-c", line])}`;
}
