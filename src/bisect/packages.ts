/**
 * Gives a checkout the packages that a fresh installation of its commit gives. An earlier installation is used only if it
 * had the same inputs, and ran no script that may have read other files. The user's own also needs a lock file.
 */
import fs from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { digestOf } from "../../cluster/digest.ts";
import { isInside, slashed, statsOf, textOf } from "../../cluster/files.ts";
import { upwards, workspacesAt } from "../../cluster/services/start/packages.ts";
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
import { modulesIn, removeCaches } from "./leftovers.ts";
import { Relocation } from "./relocation.ts";
import { Repository } from "./repository.ts";
import { type Scratch, Untestable } from "./scratch.ts";

const MANIFEST = "package.json";
const MODULES = "node_modules";
const DECLARING = [
  "dependencies",
  "devDependencies",
  "optionalDependencies",
  "peerDependencies",
  "overrides",
  "resolutions",
  "pnpm",
  "workspaces",
];
/** The fields of a manifest that change no installed package. Any other field may, and `scripts` has its own rules. */
const INERT = /^(description|keywords|author|license|homepage|bugs|scripts|type|types|main|exports|imports)$/;
/** A user may have a private one that Git does not track, with the token of a registry. */
const SETTINGS = [".npmrc", ".yarnrc", "bunfig.toml"];
/** The scripts that an installation runs for a dependency. Such a script may read any file, as that of Prisma does. */
const DEPENDENCY_HOOK = /^(pre|post)?install$/;
/** Common dependencies, among them those of Faultline, whose scripts only build or fetch their own programs. */
const SELF_CONTAINED = ["cpu-features", "esbuild", "fsevents", "msgpackr-extract", "protobufjs", "ssh2"];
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
  /** The files of `SETTINGS` that Git tracks in the user's working tree. */
  readonly #settings: readonly string[];
  /** The members of the target's workspaces that an installation in a folder above them includes. */
  #members: readonly string[] = [];
  /** The declaration whose packages the target has. */
  #installed: string | undefined;
  /** The folders of the target that have got a node_modules with those packages. */
  #homes: readonly string[] = [];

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
    this.#settings = source.filesNamed(SETTINGS).map((file) => join(file));
    this.#source = source.top;
    this.#target = target;
  }

  /**
   * `sibling` belongs to another checkout, which may have installed the same packages. `committed` has the commit's own
   * files within any node_modules. Rejects with Untestable.
   */
  async provide(
    scratch: Pick<Scratch, "run" | "signal">,
    sibling?: Packages,
    committed: readonly string[] = [],
  ): Promise<void> {
    this.#members = this.#folders.flatMap((folder) => membersOf(this.#target, folder));
    this.#refuseOutsideArchives();
    const wanted = this.#declarationIn(this.#target);
    const isOwn = this.#dependsOnFiles(this.#target);
    const isKept = wanted === this.#installed && !isOwn;
    const isCommitted = (folder: string): boolean =>
      committed.some((file) => isInside(join(folder, MODULES), file));
    const homes = (): string[] => modulesIn(this.#target).filter((folder) => !isCommitted(folder));
    for (const folder of homes()) {
      const modules = join(this.#target, folder, MODULES);
      if (isKept && this.#homes.includes(folder)) removeCaches(modules);
      else fs.rmSync(modules, { recursive: true, force: true });
    }
    if (isKept) return;
    this.#installed = undefined;
    const isShared =
      !isOwn &&
      !this.#dependsOnFiles(this.#source) &&
      !this.#hasOwnCopy(this.#source) &&
      !this.#hasScriptedDependency(this.#source) &&
      !this.#folders.some((folder) => hasPlugAndPlay(join(this.#source, folder))) &&
      wanted === this.#declarationIn(this.#source) &&
      !this.#withMembers().some((folder) => hasExcludedVersion(this.#source, folder)) &&
      this.#folders.every((folder) => this.#members.includes(folder) || this.#isLockedInSource(folder));
    const isInSibling = !isOwn && sibling !== undefined && sibling.#installed === wanted;
    const origin = isShared ? this.#source : isInSibling ? sibling.#target : undefined;
    const folders = isInSibling && !isShared ? sibling.#homes : this.#folders;
    for (const folder of folders.filter((each) => !isCommitted(each))) {
      const cwd = join(this.#target, folder);
      if (origin !== undefined) {
        const modules = join(origin, folder, MODULES);
        if (!fs.existsSync(modules) || !fs.existsSync(cwd)) continue;
        await new Relocation(origin, this.#target).copy(
          fs.realpathSync(modules),
          join(cwd, MODULES),
          hasAbsolutePaths,
          scratch.signal,
        );
        removeCaches(join(cwd, MODULES));
      } else if (
        (needsPackages(cwd) || this.#hasHook(this.#target, folder)) &&
        !this.#members.includes(folder)
      ) {
        const line = installationIn(cwd);
        await scratch.run(`its packages cannot be installed by ${line}`, line, cwd);
      }
    }
    // Plug'n'Play leaves nothing that another commit could use.
    const isReusable =
      origin !== undefined ||
      !(
        isOwn ||
        this.plugAndPlay !== undefined ||
        this.#hasOwnCopy(this.#target) ||
        this.#hasScriptedDependency(this.#target)
      );
    this.#installed = isReusable ? wanted : undefined;
    this.#homes = homes();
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

  /** Whether an installed package has run a script that may have read a file of the repository. */
  #hasScriptedDependency(top: string): boolean {
    const linked = this.#localsIn(top).flatMap(({ path }) => (isInside(top, path) ? [] : path));
    return this.#withLinked(top)
      .flatMap((folder) => copiesIn(join(top, folder, MODULES)))
      .concat(linked)
      .map(manifestIn)
      .some(
        ({ name, scripts }) =>
          !SELF_CONTAINED.includes(String(name)) &&
          Object.keys(Object(scripts)).some((script) => DEPENDENCY_HOOK.test(script)),
      );
  }

  /** Whether the user has the packages of the commit's lock file. Without one, a new installation may take newer versions. */
  #isLockedInSource(folder: string): boolean {
    const [own, lock] = [join(this.#target, folder), lockIn(join(this.#target, folder))];
    return lock === undefined ? !needsPackages(own) : isCurrent(join(this.#source, folder), lock);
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
    return [...new Set([...this.#folders, ...this.#members])];
  }

  /** Those, and the folders of the repository that they declare as packages. */
  #withLinked(top: string): readonly string[] {
    const linked = this.#localsIn(top).filter(({ path }) => isInside(top, path));
    return [...new Set([...this.#withMembers(), ...linked.map(({ path }) => join(relative(top, path)))])];
  }

  /** A digest of all that an installation without scripts reads. */
  #declarationIn(top: string): string {
    const isTracked = (file: string): boolean => top === this.#target || this.#settings.includes(file);
    const parts = this.#withLinked(top).map((folder) => [
      folder,
      // The version of a member decides whether the others get that member or a published package.
      Object.entries(manifestIn(join(top, folder))).filter(
        ([field]) => !INERT.test(field) && (field !== "version" || this.#members.includes(folder)),
      ),
      INSTALLATION_FILES.map((name) => textOf(join(top, folder, name))),
      SETTINGS.map((name) => join(folder, name)).map((file) =>
        isTracked(file) ? textOf(join(top, file)) : undefined,
      ),
    ]);
    return digestOf(JSON.stringify(parts));
  }
}

/** The members of the workspace whose root is `folder`, except those with a lock file of their own. */
function membersOf(top: string, folder: string): string[] {
  const root = join(top, folder);
  const workspace = unlessThrown(() => workspacesAt(root));
  return (workspace?.root === root ? workspace.members : [])
    .filter((member) => member.folder !== root && lockIn(member.folder) === undefined)
    .map((member) => relative(top, member.folder));
}

/** Empty if the folder has none that can be read. */
export function manifestIn(folder: string): { readonly [field: string]: unknown } {
  return Object(unlessThrown(() => JSON.parse(textOf(join(folder, MANIFEST)) ?? "")));
}

function declaredIn(folder: string): readonly (readonly [field: string, value: unknown])[] {
  return Object.entries(manifestIn(folder)).filter(([field]) => DECLARING.includes(field));
}

function needsPackages(folder: string): boolean {
  const hasMembers = fs.existsSync(join(folder, "pnpm-workspace.yaml"));
  return lockIn(folder) !== undefined || declaredIn(folder).length > 0 || hasMembers;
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
