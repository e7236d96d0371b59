/** Gives a checkout the packages that its commit declares. They are installed again only if they may differ. */
import fs from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { digestOf } from "../../cluster/digest.ts";
import { isInside, slashed, statsOf, textOf } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../core/attempt.ts";
import {
  copiesIn,
  hasAbsolutePaths,
  hasPlugAndPlay,
  INSTALLATION_FILES,
  installationIn,
  installedVersion,
  isCurrent,
  lockIn,
} from "../project/package-manager.ts";
import { excludes } from "../project/versions.ts";
import { Relocation } from "./relocation.ts";
import { Repository } from "./repository.ts";
import { type Scratch, Untestable } from "./scratch.ts";

const MANIFEST = "package.json";
const MODULES = "node_modules";
const DECLARING = [
  "dependencies",
  "devDependencies",
  "optionalDependencies",
  "overrides",
  "resolutions",
  "pnpm",
  "workspaces",
];
/** The scripts that an installation runs. */
const HOOK = /^((pre|post)?(install|prepare)|prepublish|dependencies)$/;
/** The files that an installation runs or builds although no script names them. */
const IMPLICIT_HOOKS = ["binding.gyp", ".pnpmfile.cjs"];
/** The usual hooks that change no package: Git's hooks, and a build that each commit gets anyway. */
const HARMLESS = { always: /^husky( install)?$/, ifBuilt: /^npm run( -s| --silent)? build$/ };

export class Packages {
  readonly #source: string;
  readonly #target: string;
  /** The folders that may need packages, relative to the top of the repository, each after those above it. */
  readonly #folders: readonly string[];
  /** Those from the top down to the project. */
  readonly #above: readonly string[];
  /** All folders that have a manifest. */
  readonly #packages: readonly string[];
  /** The folders that each commit builds anyway. */
  readonly #built: readonly string[];
  /** The declaration whose packages the target has. */
  #installed: string | undefined;

  /** Those of the folders from the top down to `project`, and of any other in which the user has installed some. */
  constructor(source: Pick<Repository, "top" | "filesNamed">, project: string, target: string) {
    const above = project.split(sep).map((_, i, names) => join(...names.slice(0, i + 1)));
    this.#packages = source
      .filesNamed([MANIFEST])
      .map((file) => join(dirname(file)))
      .filter((folder) => !folder.split(sep).includes(MODULES));
    const others = this.#packages.filter((folder) => fs.existsSync(join(source.top, folder, MODULES)));
    this.#above = [".", ...above];
    this.#folders = [...new Set([".", ...[...above, ...others].sort()])];
    // A checkout of Faultline itself is always built at its top.
    this.#built = [join(project), ...(manifestIn(source.top).name === "faultline" ? ["."] : [])];
    this.#source = source.top;
    this.#target = target;
  }

  /** `sibling` belongs to another checkout, which may have installed the same packages. Rejects with Untestable. */
  async provide(scratch: Pick<Scratch, "run" | "signal">, sibling?: Packages): Promise<void> {
    this.#refuseOutsideArchives();
    const wanted = this.#declarationIn(this.#target);
    const isOwn = this.#dependsOnFiles(this.#target);
    if (wanted === this.#installed && !isOwn) return;
    this.#installed = undefined;
    for (const folder of this.#folders)
      fs.rmSync(join(this.#target, folder, MODULES), { recursive: true, force: true });
    const isShared =
      !isOwn &&
      !this.#dependsOnFiles(this.#source) &&
      !this.#hasOwnCopy(this.#source) &&
      !this.#folders.some((folder) => hasPlugAndPlay(join(this.#source, folder))) &&
      wanted === this.#declarationIn(this.#source) &&
      !this.#withMembers().some((folder) => hasExcludedVersion(this.#source, folder)) &&
      this.#folders.every((folder) => this.#isInWorkspace(folder) || isInstalled(join(this.#source, folder)));
    const isInSibling = !isOwn && sibling !== undefined && sibling.#installed === wanted;
    const origin = isShared ? this.#source : isInSibling ? sibling.#target : undefined;
    for (const folder of this.#folders) {
      const cwd = join(this.#target, folder);
      if (origin !== undefined) {
        const modules = join(origin, folder, MODULES);
        if (fs.existsSync(modules) && fs.existsSync(cwd))
          await new Relocation(origin, this.#target).copy(
            fs.realpathSync(modules),
            join(cwd, MODULES),
            hasAbsolutePaths,
            scratch.signal,
          );
      } else if (
        (needsPackages(cwd) || this.#hasHook(this.#target, folder)) &&
        !this.#isInWorkspace(folder)
      ) {
        const line = installationIn(cwd);
        await scratch.run(`its packages cannot be installed by ${line}`, line, cwd);
      }
    }
    // Plug'n'Play leaves nothing that another commit could use.
    const isReusable =
      origin !== undefined || !(isOwn || this.plugAndPlay !== undefined || this.#hasOwnCopy(this.#target));
    this.#installed = isReusable ? wanted : undefined;
  }

  /** Whether an installation in the checkout may run a script of the repository, such as `prepare`. */
  get hasScripts(): boolean {
    const manifests = new Repository(this.#target).filesNamed([MANIFEST]);
    const folders = [...this.#packages, ...manifests.map((file) => dirname(file))];
    return folders.some(
      (folder) =>
        this.#hasHook(this.#target, folder, [HARMLESS.always]) ||
        IMPLICIT_HOOKS.some((name) => fs.existsSync(join(this.#target, folder, name))),
    );
  }

  /** The innermost folder around the project whose packages Yarn has installed with Plug'n'Play. */
  get plugAndPlay(): string | undefined {
    return this.#above.map((folder) => join(this.#target, folder)).findLast(hasPlugAndPlay);
  }

  /** Whether any file may change what is installed: through a script, as with patch-package, or as an archive. */
  #dependsOnFiles(top: string): boolean {
    return (
      this.#withMembers().some((name) => this.#hasHook(top, name)) ||
      this.#localsIn(top).some(({ folder, path }) => {
        const name = relative(top, path);
        if (!isInside(top, path) || !fs.existsSync(join(this.#target, name))) return false;
        // Every lock file has the hash of an archive.
        return statsOf(path)?.isDirectory() ? this.#hasHook(top, name) : !(lockIn(folder) ?? lockIn(top));
      })
    );
  }

  #hasHook(
    top: string,
    folder: string,
    harmless = [HARMLESS.always, ...(this.#built.includes(join(folder)) ? [HARMLESS.ifBuilt] : [])],
  ): boolean {
    return Object.entries(Object(manifestIn(join(top, folder)).scripts)).some(
      ([name, line]) => HOOK.test(name) && !harmless.some((pattern) => pattern.test(String(line))),
    );
  }

  /**
   * Whether a package of the repository is installed as a copy, which no other commit may get. Many settings and commands
   * make copies in place of links, so only the installed files can tell.
   */
  #hasOwnCopy(top: string): boolean {
    const names = this.#ownNames();
    const folders = this.#localsIn(top)
      .filter(({ path }) => isInside(top, path) && statsOf(path)?.isDirectory())
      .map(({ name }) => `/${MODULES}/${name}`);
    return this.#withMembers()
      .flatMap((folder) => copiesIn(join(top, folder, MODULES)))
      .some((copy) => names.has(manifestIn(copy).name) || folders.some((end) => slashed(copy).endsWith(end)));
  }

  /** A new installation would take such an archive again, whatever the commit has in the package's folder. */
  #refuseOutsideArchives(): void {
    const names = this.#ownNames();
    const archive = this.#localsIn(this.#target).find(
      ({ name, path }) =>
        names.has(name) &&
        statsOf(path)?.isFile() &&
        !isInside(this.#target, path) &&
        !this.#isCommitted(path),
    );
    if (archive !== undefined)
      throw new Untestable(
        `it installs its own package ${archive.name} from ${archive.path}, which every commit would run`,
        "Make package.json name that package by its folder",
      );
  }

  #isCommitted(path: string): boolean {
    return isInside(this.#source, path) && fs.existsSync(join(this.#target, relative(this.#source, path)));
  }

  #ownNames(): ReadonlySet<unknown> {
    const manifests = [this.#source, this.#target].flatMap((top) =>
      this.#packages.map((folder) => manifestIn(join(top, folder))),
    );
    return new Set(manifests.flatMap(({ name }) => name ?? []));
  }

  /** The packages that a `folder` declares by their paths. */
  #localsIn(top: string): { readonly folder: string; readonly name: string; readonly path: string }[] {
    return this.#withMembers()
      .map((each) => join(top, each))
      .flatMap((folder) =>
        declaredIn(folder)
          .flatMap(([, group]) => Object.entries(Object(group)))
          .flatMap(([name, version]) => {
            const path = /^(?:file:|(?=\.\.?\/))(.+)/.exec(String(version))?.[1];
            return path === undefined ? [] : { folder, name, path: resolve(folder, path) };
          }),
      );
  }

  /** The folders, and the members of their workspaces. */
  #withMembers(): readonly string[] {
    return [...this.#folders, ...this.#packages.filter((folder) => this.#isInWorkspace(folder))];
  }

  /** A commit without a lock file accepts the versions of any lock file. */
  #declarationIn(top: string): string {
    const parts = this.#withMembers().map((folder) => [
      declaredIn(join(top, folder)),
      lockIn(join(this.#target, folder)) && INSTALLATION_FILES.map((name) => textOf(join(top, folder, name))),
    ]);
    return digestOf(JSON.stringify(parts));
  }

  /** Whether the installation in a folder above it includes its packages. */
  #isInWorkspace(folder: string): boolean {
    const isRoot = (path: string): boolean =>
      manifestIn(path).workspaces !== undefined || fs.existsSync(join(path, "pnpm-workspace.yaml"));
    return (
      lockIn(join(this.#target, folder)) === undefined &&
      this.#folders.some(
        (each) => each !== folder && isInside(each, folder) && isRoot(join(this.#target, each)),
      )
    );
  }
}

/** Empty if the folder has none that can be read. */
export function manifestIn(folder: string): { readonly [field: string]: unknown } {
  return Object(unlessThrown(() => JSON.parse(textOf(join(folder, MANIFEST)) ?? "")));
}

function declaredIn(folder: string): readonly (readonly [field: string, value: unknown])[] {
  return Object.entries(manifestIn(folder)).filter(([field]) => DECLARING.includes(field));
}

function needsPackages(folder: string): boolean {
  return lockIn(folder) !== undefined || declaredIn(folder).length > 0;
}

/** False if nothing is installed, or if the lock file has changed since. */
function isInstalled(folder: string): boolean {
  const lock = lockIn(folder);
  if (lock !== undefined) return isCurrent(folder, lock);
  return declaredIn(folder).length === 0 || fs.existsSync(join(folder, MODULES));
}

/** Whether the manifest of a folder has changed the range of a package since that package was installed. */
function hasExcludedVersion(top: string, folder: string): boolean {
  const homes = upwards(join(top, folder)).filter((each) => isInside(top, each));
  return declaredIn(join(top, folder))
    .flatMap(([field, group]) => (/dependencies$/i.test(field) ? Object.entries(Object(group)) : []))
    .some(([name, range]) => {
      const path = homes.map((home) => join(home, MODULES, name)).find((each) => fs.existsSync(each));
      // The user has linked such a package on purpose.
      if (path === undefined || !fs.realpathSync(path).split(sep).includes(MODULES)) return false;
      return excludes(String(range), installedVersion(path) ?? "", "npm");
    });
}

/** The script `build` of a folder's package.json. */
export function buildScriptIn(folder: string): string | undefined {
  return Object(manifestIn(folder).scripts).build?.toString();
}
