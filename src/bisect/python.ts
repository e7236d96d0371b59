/** Keeps Python from importing the working tree, or a copy of it, in place of a checkout. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { basename, delimiter, dirname, isAbsolute, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { isFile, isInside, namesIn, plainTextOf, textOf } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { groupBy } from "../../core/history/group.ts";
import { excludes } from "../project/versions.ts";
import { pathsIn, type Relocation } from "./relocation.ts";
import { Repository } from "./repository.ts";
import { locationOf, packageName, type Requirement, requirementsIn } from "./requirements.ts";
import { Untestable } from "./scratch.ts";

/** The usual files that say which packages a project needs. */
const MAIN_DECLARATIONS = [
  "requirements.txt",
  "pyproject.toml",
  "uv.lock",
  "poetry.lock",
  "pdm.lock",
  "Pipfile.lock",
];
/** With a virtual environment, any change of these counts, also for a package that is not installed. */
const DECLARATIONS = [...MAIN_DECLARATIONS, "requirements*.txt"];
const DEPENDENCIES = /^dependencies\s*=\s*\[(?:"[^"]*"|'[^']*'|[^\]"'])*\]/gm;
/** The folders in which an installation writes absolute paths: into scripts, and into the hooks of editable packages. */
const HAS_PATHS = /^(bin|Scripts|(site|dist)-packages)$/;
const INTERPRETER = /^python[\d.]*$/;

export function isVirtualEnvironment(folder: string): boolean {
  return existsSync(join(folder, "pyvenv.cfg"));
}

export class Python {
  readonly #repository: Repository;
  readonly #relocation: Relocation;
  readonly #folder: string;
  readonly #isUsed: boolean;
  /** The copies of the user's virtual environments. */
  #copies: string[] = [];
  #originals: string[] = [];
  /** The folders of all packages that the tests may import. */
  #sites: readonly string[] = [];

  /** `folder` is for files that belong beside the checkout. */
  constructor(repository: Repository, relocation: Relocation, folder: string) {
    this.#repository = repository;
    this.#relocation = relocation;
    this.#folder = folder;
    this.#isUsed = repository.filesNamed(["*.py"]).length > 0;
  }

  /**
   * Gives the checkout a copy of each virtual environment that is active, that lies beside the project or beside a
   * declaration of packages, or that `config` names. `config` is the text of Faultline's own files.
   */
  async copyEnvironments(project: string, config: string, signal: AbortSignal): Promise<void> {
    const { source, target } = this.#relocation;
    const { VIRTUAL_ENV = "", PATH = "" } = process.env;
    const homes = [project, ...this.#repository.filesNamed([...DECLARATIONS, "setup.py"]).map(dirname)]
      .flatMap((folder) => upwards(join(source, folder)))
      .filter((folder) => isInside(source, folder));
    const named = [VIRTUAL_ENV, ...PATH.split(delimiter), ...pathsIn(config)].filter(isAbsolute);
    const candidates = [
      ...[...new Set(homes)].flatMap((folder) => namesIn(folder).map((name) => join(folder, name))),
      ...named.flatMap((path) => upwards(resolve(path)).slice(0, 3)),
    ];
    const copies = new Map<string, string>();
    for (const folder of candidates.filter(isVirtualEnvironment)) {
      const real = realpathSync(folder);
      const inTree = this.#relocation.path(folder);
      const copy = inTree && isInside(target, inTree) ? inTree : join(this.#folder, `venv${copies.size}`);
      if (copies.has(real) || existsSync(copy) || (copy !== inTree && !this.#isUsed)) continue;
      copies.set(real, copy);
      this.#relocation.add(real, copy);
    }
    for (const [folder, copy] of copies) {
      await this.#relocation.copy(folder, copy, (file) => HAS_PATHS.test(basename(dirname(file))), signal);
      for (const site of sitesOf(copy)) rmSync(join(site, "__pycache__"), { recursive: true, force: true });
    }
    this.#copies = [...copies.values()];
    this.#originals = [...copies.keys()];
  }

  /** Throws Untestable if the checkout needs other packages than the working tree, whose installed packages it has got. `redirection` must come first. */
  requireSamePackages(checkout: Repository): void {
    const hasCopy = this.#copies.length > 0;
    if (!hasCopy && this.#sites.length === 0) return;
    const declared = (file: string): unknown => {
      const text = textOf(file);
      return file.endsWith(".toml") ? text?.match(DEPENDENCIES)?.join() : text;
    };
    const installed = packagesIn(this.#sites);
    const asked = (top: string, name: string): string =>
      requirementsIn(join(top, name))
        .flatMap((each) => (installed.has(each.name) ? each.text : []))
        .sort()
        .join("\n");
    const changed =
      (hasCopy ? [this.#repository, checkout] : [])
        .flatMap((each) => each.filesNamed(DECLARATIONS))
        .find((name) => declared(join(checkout.top, name)) !== declared(join(this.#repository.top, name))) ??
      differences(checkout, this.#repository).find(
        (name) => asked(checkout.top, name) !== asked(this.#repository.top, name),
      );
    if (changed !== undefined)
      throw new Untestable(
        `its ${changed} declares other packages than the working tree does, but nothing installs them`,
        remedy("pip install -r requirements.txt"),
      );
  }

  /**
   * Throws Untestable if the installed packages have the code of `other`, or a version that the checkout excludes. A build
   * may have installed nothing, or into a folder that both share. `redirection` must come first.
   */
  requireOwnPackages(other: Repository, project: string): void {
    if (this.#sites.length === 0) return;
    const { target } = this.#relocation;
    const checkout = new Repository(target);
    const changed = differences(checkout, other);
    for (const name of changed.filter((each) => each.endsWith(".py"))) {
      const text = textOf(join(other.top, name));
      const copy = name
        .split("/")
        .flatMap((_, i, parts) => this.#sites.map((site) => join(site, ...parts.slice(i))))
        .find((file) => text?.trim() && isFile(join(target, name)) && textOf(file) === text);
      if (copy !== undefined)
        throw new Untestable(
          `the installed ${basename(copy)} is a copy of another version of its ${name}`,
          remedy("pip install ."),
        );
    }
    const installed = packagesIn(this.#sites);
    // A project's own environment must also meet the declarations that both sides have.
    const shared = checkout
      .filesNamed(MAIN_DECLARATIONS)
      .filter(
        (file) => this.#copies.length > 0 && isInside(join(target, dirname(file)), join(target, project)),
      );
    for (const file of new Set([...changed, ...shared])) {
      const [own, others] = [target, other.top].map((top) => requirementsIn(join(top, file))) as [
        Requirement[],
        Requirement[],
      ];
      // A lock file may have several versions of a package, for several platforms.
      for (const [name, all] of groupBy(own, (each) => each.name)) {
        const version = installed.get(name)?.version ?? "";
        const isChanged = all.some(({ text }) => others.every((each) => each.text !== text));
        if ((isChanged || shared.includes(file)) && isUnmet(all, version))
          throw new Untestable(
            `its ${file} declares ${name}${all.find(({ range }) => range)?.range.replace(/^(?=\d)/, "==")}, but version ${version} is installed`,
            remedy("pip install -r requirements.txt"),
          );
      }
    }
  }

  /**
   * The packages for which the checkout has other requirements than `other`, although both have the same one installed. A
   * URL, a prerelease or a marker does not tell whether that is right. Without a `sibling`, `other` is the working tree.
   */
  sharedWith(other: Repository, sibling?: Python): string[] {
    if (this.#sites.length === 0) return [];
    const checkout = new Repository(this.#relocation.target);
    const own = packagesIn(this.#sites);
    const others = packagesIn(
      sibling ? sibling.#sites : [...this.#originals.flatMap(sitesOf), ...this.#sites],
    );
    const changed = differences(checkout, other).flatMap((file) => {
      const sides = [checkout, other].map(({ top }) => requirementsIn(join(top, file)));
      return sides.flat().filter(({ text }) => sides.some((all) => all.every((each) => each.text !== text)));
    });
    return [...new Set(changed.flatMap(({ name }) => own.get(name)?.name ?? []))]
      .filter((name) => isDeepStrictEqual(own.get(name), others.get(name)))
      .map((name) => `Python package ${name}`);
  }

  /**
   * A Python outside a virtual environment cannot be copied. If the project is installed there as editable, this returns a
   * folder for PYTHONPATH that leads the imports to the checkout. Throws Untestable if a copy of the project is installed.
   */
  redirection(variables: NodeJS.ProcessEnv, config: string): string | undefined {
    this.#sites = this.#copies.flatMap(sitesOf);
    if (!this.#isUsed) return undefined;
    const relocation = this.#relocation;
    const named = (config.match(/[\w./-]+/g) ?? []).filter((word) => INTERPRETER.test(basename(word)));
    const interpreters = [...new Set([...named, "python3", "python"])];
    const paths = [...new Set(interpreters.flatMap((name) => this.#importPathOf(name, variables)))];
    const sites = [...this.#sites, ...paths].filter((path) => HAS_PATHS.test(basename(path)));
    this.#sites = [...new Set(sites)];
    const entries = this.#sites.flatMap((site) => namesIn(site).map((name) => join(site, name)));
    for (const entry of entries) this.#refuseCopy(entry);
    const moved = paths.flatMap((path) => [relocation.path(path) ?? []].flat().map((to) => [path, to]));
    const hooks = entries.filter((file) => {
      const text = file.endsWith(".py") && plainTextOf(file);
      return text && /editable/i.test(file + text) && relocation.text(text) !== text;
    });
    if (moved.length + hooks.length === 0) return undefined;
    if (config.includes("PYTHONPATH"))
      throw new Untestable(
        "your Python imports the working tree, and the project's own PYTHONPATH keeps Faultline from changing that",
        "Install the project in a virtual environment",
      );
    const folder = join(this.#folder, "python");
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    for (const file of hooks) relocation.copyFile(file, join(folder, basename(file)), true);
    writeFileSync(join(folder, "sitecustomize.py"), customization(Object.fromEntries(moved)));
    return folder;
  }

  #importPathOf(python: string, variables: NodeJS.ProcessEnv): string[] {
    const { stdout } = spawnSync(python, ["-B", "-c", "import sys; print('\\n'.join(sys.path))"], {
      cwd: this.#relocation.target,
      env: { ...process.env, ...variables },
      encoding: "utf8",
    });
    return (stdout ?? "").split(/\r?\n/).filter(isAbsolute);
  }

  /** An installer records where a package came from. A wheel that Git tracks is somebody else's package. */
  #refuseCopy(entry: string): void {
    const origin = Object(unlessThrown(() => JSON.parse(textOf(join(entry, "direct_url.json")) ?? "")));
    const path = unlessThrown(() => fileURLToPath(origin.url));
    if (path === undefined || origin.dir_info?.editable || !this.#relocation.path(path)) return;
    if (origin.archive_info && isInside(this.#repository.top, path) && this.#repository.tracks(path)) return;
    throw new Untestable(
      `the Python package ${basename(entry, ".dist-info")} is a copy of the working tree, which every commit would run`,
      'Install the package with pip install --editable, or give the command that installs it with --build, as in --build "pip install ."',
    );
  }
}

function remedy(line: string): string {
  return `Use a virtual environment, and give the command that installs the packages with --build, as in --build "${line}"`;
}

/** Whether all requirements that name versions exclude this one. */
function isUnmet(requirements: readonly Requirement[], version: string): boolean {
  const ranges = requirements.flatMap(({ range }) => range || []);
  return ranges.length > 0 && ranges.every((range) => excludes(range, version, "python"));
}

/** The files of either repository that the other lacks, or has with another content. */
function differences(one: Repository, other: Repository): string[] {
  const bytesIn = ({ top }: Repository, name: string): Buffer =>
    unlessThrown(() => readFileSync(join(top, name))) ?? Buffer.alloc(0);
  return [...new Set([one, other].flatMap((each) => each.filesNamed(["*"])))].filter(
    (name) => !bytesIn(one, name).equals(bytesIn(other, name)),
  );
}

interface Installed {
  readonly name: string;
  readonly version: string;
  /** The installer's record of the URL that the package came from. */
  readonly origin: string | undefined;
}

/** Each installed package, by its name and by the location that it came from. An earlier site hides the later ones. */
function packagesIn(sites: readonly string[]): ReadonlyMap<string, Installed> {
  const found = sites.flatMap((site) =>
    namesIn(site).flatMap((entry) => {
      const [, written, version] = /^(.+?)-(\d[^-]*)(-.*)?\.(dist|egg)-info$/.exec(entry) ?? [];
      if (!written || !version) return [];
      const [name, origin] = [packageName(written), textOf(join(site, entry, "direct_url.json"))];
      const { url } = Object(unlessThrown(() => JSON.parse(origin ?? "")));
      const keys = typeof url === "string" ? [name, locationOf(url)] : [name];
      return keys.map((key) => [key, { name, version, origin }] as const);
    }),
  );
  return new Map(found.reverse());
}

function sitesOf(environment: string): string[] {
  const versions = namesIn(join(environment, "lib")).map((name) => join("lib", name));
  return ["Lib", ...versions].map((folder) => join(environment, folder, "site-packages")).filter(existsSync);
}

/** Python imports this module when its path is complete. The module then makes way for the machine's own of that name. */
function customization(moved: { readonly [path: string]: string }): string {
  return `import os, sys
moved = ${JSON.stringify(moved)}
sys.path[:] = [moved.get(path, path) for path in sys.path if path != os.path.dirname(__file__)]
own = sys.modules.pop("sitecustomize")
try:
    import sitecustomize
except ImportError:
    sys.modules["sitecustomize"] = own
`;
}
