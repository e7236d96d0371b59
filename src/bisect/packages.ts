/** Gives a checkout the packages that its commit declares. They are installed again only if they may differ. */
import fs from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { digestOf } from "../../cluster/digest.ts";
import { isInside, statsOf, textOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import {
  copiesFolders,
  hasAbsolutePaths,
  hasInjectedPackages,
  hasPlugAndPlay,
  INSTALLATION_FILES,
  installationIn,
  isCurrent,
  lockIn,
} from "../project/package-manager.ts";
import { Relocation } from "./relocation.ts";
import type { Repository } from "./repository.ts";
import type { Scratch } from "./scratch.ts";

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
/** The usual hooks that change no package: Git's hooks, and the build, which each commit gets anyway. */
const HARMLESS = /^(husky( install)?|npm run( -s| --silent)? build)$/;

export class Packages {
  readonly #source: string;
  readonly #target: string;
  /** The folders that may need packages, relative to the top of the repository, each after those above it. */
  readonly #folders: readonly string[];
  /** Those from the top down to the project. */
  readonly #above: readonly string[];
  /** All folders that have a manifest. */
  readonly #packages: readonly string[];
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
    this.#source = source.top;
    this.#target = target;
  }

  /** `sibling` belongs to another checkout, which may have installed the same packages. Rejects with Untestable. */
  async provide(scratch: Pick<Scratch, "run" | "signal">, sibling?: Packages): Promise<void> {
    const wanted = this.#declarationIn(this.#target);
    const isOwn = this.#dependsOnFiles(this.#target);
    if (wanted === this.#installed && !isOwn) return;
    this.#installed = undefined;
    for (const folder of this.#folders)
      fs.rmSync(join(this.#target, folder, MODULES), { recursive: true, force: true });
    const isShared =
      !isOwn &&
      !this.#dependsOnFiles(this.#source) &&
      !this.#folders.some((folder) => hasPlugAndPlay(join(this.#source, folder))) &&
      wanted === this.#declarationIn(this.#source) &&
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
      } else if (needsPackages(cwd) && !this.#isInWorkspace(folder)) {
        const line = installationIn(cwd);
        await scratch.run(`its packages cannot be installed by ${line}`, line, cwd);
      }
    }
    // Plug'n'Play leaves nothing that another commit could use.
    this.#installed = isOwn || this.plugAndPlay !== undefined ? undefined : wanted;
  }

  /** The innermost folder around the project whose packages Yarn has installed with Plug'n'Play. */
  get plugAndPlay(): string | undefined {
    return this.#above.map((folder) => join(this.#target, folder)).findLast(hasPlugAndPlay);
  }

  /** Whether any file may change what is installed: through a script, as with patch-package, or as a package that is copied. */
  #dependsOnFiles(top: string): boolean {
    return this.#withMembers().some((name) => {
      const folder = join(top, name);
      const lock = lockIn(folder) ?? lockIn(top);
      // npm links a folder, and every lock file has the hash of an archive.
      const isCopied = (path: string): boolean =>
        isInside(top, path) &&
        fs.existsSync(resolve(this.#target, relative(top, path))) &&
        (statsOf(path)?.isDirectory() ? copiesFolders(lock) : lock === undefined);
      const versions = declaredIn(folder).flatMap(([, group]) => Object.values(Object(group)));
      const paths = versions.flatMap((version) => /^file:(.+)/.exec(String(version))?.[1] ?? []);
      return (
        hasHook(folder) ||
        hasInjectedPackages(folder) ||
        paths.some((path) => isCopied(resolve(folder, path)))
      );
    });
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

function hasHook(folder: string): boolean {
  const scripts = Object.entries(Object(manifestIn(folder).scripts));
  return scripts.some(([name, line]) => HOOK.test(name) && !HARMLESS.test(String(line)));
}

function needsPackages(folder: string): boolean {
  return lockIn(folder) !== undefined || declaredIn(folder).length > 0 || hasHook(folder);
}

/** False if nothing is installed, or if the lock file has changed since. */
function isInstalled(folder: string): boolean {
  const lock = lockIn(folder);
  if (lock !== undefined) return isCurrent(folder, lock);
  return declaredIn(folder).length === 0 || fs.existsSync(join(folder, MODULES));
}

/** The script `build` of a folder's package.json. */
export function buildScriptIn(folder: string): string | undefined {
  return Object(manifestIn(folder).scripts).build?.toString();
}
