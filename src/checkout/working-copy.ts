/** A temporary checkout of the project, with its packages and its build, in which Faultline's commands run. */
import {
  existsSync,
  globSync,
  lstatSync,
  readFileSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isInside, plainTextOf, statsOf } from "../../cluster/files.ts";
import { lacksFuse } from "../../cluster/fuse/mounts.ts";
import { program } from "../../cluster/installation.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import { quoted } from "../../cluster/shell.ts";
import { COVERED } from "../../cluster/used-files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { PlanInput } from "../../core/plan.ts";
import {
  buildIn,
  buildScriptIn,
  hasPlugAndPlay,
  installationIn,
  loaderIn,
  placesOf,
  withoutLoader,
} from "../project/package-manager.ts";
import type { Outsider } from "../run/origins.ts";
import { Changes } from "./changes.ts";
import { checkOut } from "./clone.ts";
import { installationOf, manifestIn } from "./install.ts";
import { type PythonPackage, programCompiledIn, pythonListings } from "./installed-copies.ts";
import type { Layout } from "./layout.ts";
import { lend, variableFiles } from "./lent-files.ts";
import { mayMount, mounted } from "./mount.ts";
import { placeAmongNeighbours } from "./neighbours.ts";
import { Outside } from "./outside.ts";
import { Repository } from "./repository.ts";
import { type Line, type Scratch, scratchPrefix, Untestable } from "./scratch.ts";
import type { Survey } from "./survey.ts";

export interface Recipe extends Layout {
  /** The line of `--build`. */
  readonly build: string | undefined;
  /** The absolute path of the user's store. */
  readonly store: string;
  /** What the tests run outside the repository, according to the config of the working tree. */
  readonly outsiders: readonly Outsider[];
  /** Whether a test runs on the backend `docker`. */
  readonly hasContainers: boolean;
  warn(message: string): void;
}

const MAIN = "src/cli/main";
const UNBUILT = "it does not build";
const VERDICTS = [0, 1, 2];
/** With such a line of `--build`, the user says that there is nothing to build. */
const NO_BUILD = /^\s*(true|:)\s*$/;

export class WorkingCopy {
  readonly top: string;
  /** The folder of the project. */
  readonly cwd: string;
  /** A path for a file that belongs to the checkout, but not into it. */
  readonly spareFile: string;
  readonly #recipe: Recipe;
  readonly #repository: Repository;
  readonly #scratch: Scratch;
  /** Whether its commands find the checkout at the path of the working tree too. */
  readonly #isMounted: boolean;
  /** Why its tests can reach the working tree. Undefined if they cannot. */
  readonly #exposure: string | undefined;
  readonly #warnings = new Set<string>();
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
    this.top = placeAmongNeighbours(name, scratch);
    this.cwd = join(this.top, recipe.folder);
    this.spareFile = join(scratch.path, `${name}.json`);
    this.#recipe = recipe;
    this.#repository = repository;
    this.#scratch = scratch;
    this.#outside = new Outside(recipe.build);
    this.#isMounted = mayMount(this.top, scratch);
    if (!this.#isMounted) this.#exposure = "Faultline cannot mount the checkout in its place here";
    else if (recipe.hasContainers && lacksFuse() === undefined)
      this.#exposure = "Docker's daemon could not see their disks in a mount namespace";
  }

  /**
   * `amend` may change the files before they are built. `sibling` is the other side of a comparison, if that was prepared
   * before. Rejects with Untestable. `survey` and `requireOwnCode` must follow before any test.
   */
  async prepare(commit: string, amend?: () => void, sibling?: WorkingCopy): Promise<void> {
    const { folder, build, store, outsiders } = this.#recipe;
    const source = this.#repository;
    this.#refuseNamedPaths();
    await checkOut(source, commit, this.top, this.#scratch);
    amend?.();
    if (!existsSync(this.cwd)) throw new Untestable(`it has no folder ${folder}`);
    this.#changes = new Changes(source, commit, this.top, this.#scratch.path, store);
    // The working tree does not differ from itself, but would run what the build of its sibling has left.
    this.#differences = sibling ? sibling.#changes : this.#changes;
    // With its record of an earlier build, TypeScript would take the outputs that Git ignores for present.
    for (const file of globSync("**/{*,}.tsbuildinfo", { cwd: this.top })) rmSync(join(this.top, file));
    const { folders, files } = installationOf(source, folder, this.top);
    for (const name of lend(source, this.top, [...variableFiles(source, commit, this.top, folder), ...files]))
      this.#warn(`${name} is not in Git, so each commit gets today's`);
    for (const each of folders) {
      const line = installationIn(each);
      await this.#run(`its packages cannot be installed by ${line}`, line, each);
    }
    if (this.#isClone && (build === undefined || this.cwd !== this.top))
      await this.#run(UNBUILT, buildIn(this.top), this.top);
    await this.#outside.beforeBuild(outsiders, sibling ? sibling.#outside : undefined);
    await this.#build();
  }

  /** Finds out what `plans` run outside the checkout, and what the build has made of that. No other build may come between. */
  async survey(plans: readonly PlanInput[]): Promise<void> {
    const outsiders = [...(await this.#outsidersOf(plans)), ...(await this.#pythonCopies())];
    await this.#outside.afterBuild(outsiders);
    this.#selfBuilding = outsiders.some(({ isBuilt }) => isBuilt) ? plans : [];
    this.#buildsOutside = this.#outside.hasMade || this.#selfBuilding.length > 0;
  }

  /** Throws Untestable if a test might run other code than that of the checkout. `other` is the other side of a comparison. */
  requireOwnCode(other?: WorkingCopy): void {
    const sources = () => (this.#differences as Changes).sources(this.#recipe.ownFiles);
    this.#outside.requireOwn(sources, other ? other.#outside : undefined);
    this.#refuseOutsidePrograms();
  }

  /** The programs and images outside the repository that both checkouts run in the same version. */
  sharedWith(other: WorkingCopy): string[] {
    return this.#outside.sharedWith(other.#outside);
  }

  /** A clause that says what is not known because the checkout was not isolated. Undefined if it was, or had no need. */
  doubtOfIsolation(): string | undefined {
    if (this.#watcher === undefined || this.#watcher.isEmpty) return undefined;
    const exposed = this.#isMounted ? "tests" : "build and tests";
    return `whether the commit's ${exposed} read your working tree, which would hide a change. They were not isolated from it, since ${this.#exposure}; a project that uses only relative paths is safe`;
  }

  /** Whether its build makes a program or an image outside the checkout, which another checkout's build replaces. */
  get buildsOutside(): boolean {
    return this.#buildsOutside;
  }

  /** A build may rewrite some files of a checkout, which must not make the results call its commit dirty. */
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
    const file = join(this.#scratch.path, "survey.json");
    writeFileSync(file, JSON.stringify({ top: this.top, plans, flags } satisfies Survey));
    const line = [this.#node, join(this.#main(), "../../checkout/survey.js"), file];
    try {
      await this.#run(UNBUILT, line, this.cwd);
    } catch (error) {
      if (error instanceof Untestable) return outsiders;
      throw error;
    }
    const found: Outsider[] | Survey = JSON.parse(readFileSync(file, "utf8"));
    return Array.isArray(found) ? this.#outsideAmong(found) : outsiders;
  }

  /** The packages that a Python outside the repository has got from the project. Each counts as one program. */
  async #pythonCopies(): Promise<readonly Outsider[]> {
    const { top } = this.#repository;
    if (this.#recipe.code === "faultline" || this.#repository.filesNamed(["*.py"]).length === 0) return [];
    const file = join(this.#scratch.path, "python.jsonl");
    writeFileSync(file, "");
    // A Python that cannot start runs no node either.
    await this.#run(UNBUILT, `${pythonListings(this.#config, file).map(quoted).join("; ")}; true`, this.cwd);
    const lines = new Set(readFileSync(file, "utf8").split("\n").filter(Boolean));
    const copies = [...lines].flatMap((line): Outsider[] => {
      const [name, origin, isEditable]: PythonPackage = JSON.parse(line);
      // A wheel that Git tracks is somebody else's package, and an editable one follows the mount.
      const isCopy = isInside(top, origin)
        ? !(origin.endsWith(".whl") && this.#repository.tracks(origin)) && !(isEditable && !this.#exposure)
        : origin.startsWith(scratchPrefix());
      return isCopy ? [{ kind: "program", name, beside: "nothing", system: name, isBuilt: false }] : [];
    });
    return this.#outsideAmong(copies);
  }

  /** A path in the scratch folder may lead to a neighbour of the working tree. That tree itself is covered or watched. */
  #outsideAmong(found: readonly Outsider[]): Outsider[] {
    const { path, workingTree } = this.#scratch;
    return found.flatMap((each) => {
      if (each.kind === "image") return each;
      const name = (isInside(path, each.name) && unlessThrown(() => realpathSync(each.name))) || each.name;
      return [path, workingTree].some((folder) => isInside(folder, name)) ? [] : { ...each, name };
    });
  }

  /** Runs the project's own build, if it has one. Rejects with Untestable. */
  async #build(): Promise<void> {
    const { code, build } = this.#recipe;
    const hasScript = buildScriptIn(this.cwd) !== undefined;
    const isBuilt = code !== "project" || (this.#isClone && this.cwd === this.top);
    const line = build ?? (hasScript && !isBuilt ? buildIn(this.cwd) : undefined);
    if (line && !NO_BUILD.test(String(line))) await this.#run(UNBUILT, line, this.cwd);
  }

  /** Set if the tests can reach the working tree. The built-in systems have no path that leads there. */
  get #watcher(): Changes | undefined {
    return this.#exposure === undefined || this.#recipe.code === "faultline" ? undefined : this.#changes;
  }

  /** Runs a command of Faultline on the project, as `test` does. */
  faultline(words: readonly string[], variables?: NodeJS.ProcessEnv, results?: string): Promise<void> {
    if (this.#isClean) new Repository(this.top).assumeUnchanged();
    return this.test([this.#node, this.#main(), ...words, ...this.#recipe.flags], variables, results);
  }

  /**
   * Runs a command in the environment of the tests, where it can write to the user's folder `results`. Rejects with
   * Untestable unless its exit code is that of a verdict.
   */
  test(line: Line, variables: NodeJS.ProcessEnv = {}, results?: string): Promise<void> {
    const isMounted = this.#exposure === undefined;
    const command = isMounted ? mounted(line, this.top, this.#scratch, results) : line;
    // The summary of a CI job is for the result of the user's own command.
    const all = { ...this.#variables(isMounted), ...variables, GITHUB_STEP_SUMMARY: "" };
    const run = (more: NodeJS.ProcessEnv = {}): Promise<void> =>
      this.#scratch.run("it does not run", command, this.cwd, VERDICTS, { ...all, ...more });
    return this.#watcher?.watch(run) ?? run();
  }

  #warn(warning: string): void {
    if (!this.#warnings.has(warning) && this.#warnings.add(warning)) this.#recipe.warn(warning);
  }

  /** Runs a build or an installation. */
  #run(failure: string, line: Line, cwd: string): Promise<void> {
    const command = this.#isMounted ? `exec ${quoted(mounted(line, this.top, this.#scratch))}` : line;
    return this.#scratch.run(failure, command, cwd, [0], this.#variables(this.#isMounted));
  }

  /** The variables that differ from those of this process. */
  #variables(isMounted: boolean): NodeJS.ProcessEnv {
    const loader = this.#plugAndPlay === undefined ? "" : loaderIn(this.#plugAndPlay);
    return {
      NODE_OPTIONS: `${loader} ${withoutLoader(process.env.NODE_OPTIONS ?? "")}`.trim() || undefined,
      [COVERED]: isMounted ? this.#repository.top : undefined,
    };
  }

  /** The innermost folder around the project whose packages Yarn has installed with Plug'n'Play. */
  get #plugAndPlay(): string | undefined {
    return upwards(resolve(this.cwd)).find((folder) => isInside(this.top, folder) && hasPlugAndPlay(folder));
  }

  /** The text of the checkout's config, system and suite. */
  get #config(): string {
    return this.#recipe.ownFiles.map((name) => plainTextOf(join(this.top, name)) ?? "").join("\n");
  }

  /** Without the mount, such a path would give every commit the user's file, or let a build write to it. Throws Untestable. */
  #refuseNamedPaths(): void {
    const { build = "", flags } = this.#recipe;
    const path = new RegExp(`(?<![\\w./-])${RegExp.escape(this.#repository.top)}(?![\\w.-])`);
    const named = [...(this.#isMounted ? [] : [build]), ...(this.#exposure ? flags : [])].find((text) =>
      path.test(text),
    );
    if (named !== undefined)
      throw new Untestable(
        `"${named}" leads into your working tree, since ${this.#exposure}`,
        "Make that path relative",
      );
  }

  /** A program that was compiled from the project belongs to a checkout only if `--build` makes it anew for each turn. Throws Untestable. */
  #refuseOutsidePrograms(): void {
    const { top } = this.#repository;
    const { code, build } = this.#recipe;
    // A path as short as /app may mean anything.
    if (code !== "project" || dirname(top) === dirname(dirname(top))) return;
    const origins = [top, ...(build === undefined && !this.#buildsOutside ? [this.#scratch.path] : [])];
    const file = programCompiledIn(origins, this.#config, top);
    if (file !== undefined)
      throw new Untestable(
        `the program ${file} was built from this project but lies outside it, so every commit would run the same code`,
        "Give the command that builds and installs the program with --build",
      );
  }

  /** Whether the checkout is one of Faultline's own source. */
  get #isClone(): boolean {
    return manifestIn(this.top).name === "faultline" && existsSync(join(this.top, `${MAIN}.ts`));
  }

  get #node(): string {
    return this.#scratch.uncovered(process.execPath);
  }

  /**
   * The Raft KV is a part of Faultline, so a commit's own Faultline has the code under test. Plug'n'Play needs the commit's
   * own Faultline too, since one process cannot load the packages of two such installations.
   */
  #main(): string {
    if (this.#isClone) return join(this.top, `dist/${MAIN}.js`);
    const installed = [this.cwd, this.#plugAndPlay ?? this.top]
      .flatMap((folder) => placesOf("faultline", folder))
      .map((folder) => join(folder, `dist/${MAIN}.js`));
    const needsOwn =
      this.#recipe.code === "faultline" || this.#plugAndPlay !== undefined || "pnp" in process.versions;
    return (needsOwn && installed.find((file) => existsSync(file))) || this.#scratch.uncovered(program(MAIN));
  }
}
