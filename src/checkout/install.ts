/** Where a checkout installs packages, and which archives it needs for that. */
import { existsSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { isFile, isInside, textOf } from "../../cluster/files.ts";
import { workspacesAt } from "../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { lockIn } from "../project/package-manager.ts";
import { Repository } from "./repository.ts";
import { Untestable } from "./scratch.ts";

const MANIFEST = "package.json";
const MODULES = "node_modules";
const DECLARING = ["dependencies", "devDependencies", "optionalDependencies", "overrides", "resolutions"];

interface Installation {
  /** The folders of the checkout in which the package manager runs, each after those above it. */
  readonly folders: readonly string[];
  /** The archives and settings that it may read, relative to the top of the repository. Git may ignore them. */
  readonly files: readonly string[];
}

/**
 * Packages are installed in the folders from the top down to the `project`, and wherever else the user has installed
 * some. `checkout` must have its files as they were checked out. Throws Untestable.
 */
export function installationOf(source: Repository, project: string, checkout: string): Installation {
  const packages = new Repository(checkout)
    .filesNamed([MANIFEST])
    .map((file) => join(dirname(file)))
    .filter((folder) => !folder.split(sep).includes(MODULES));
  const above = project.split(sep).map((_, i, names) => join(...names.slice(0, i + 1)));
  const others = packages.filter((folder) => existsSync(join(source.top, folder, MODULES)));
  const wanted = [...new Set([".", ...[...above, ...others].sort()])]
    .map((folder) => join(checkout, folder))
    // A project that commits its packages has got them with its files.
    .filter((folder) => isFile(join(folder, MANIFEST)) && !existsSync(join(folder, MODULES)));
  const members = wanted.flatMap(membersOf);
  const ownNames = packages.map((folder) => manifestIn(join(checkout, folder)).name);
  const archives = [...wanted, ...members].flatMap((folder) =>
    pathsDeclaredIn(folder).flatMap(([name, path]) => {
      const original = resolve(source.top, relative(checkout, folder), path);
      const file = relative(source.top, original);
      if (!isFile(original) || (isInside(source.top, original) && isFile(join(checkout, file)))) return [];
      if (!ownNames.includes(name)) return file;
      throw new Untestable(
        `it installs its own package ${name} from ${original}, which every commit would run`,
        "Make package.json name that package by its folder",
      );
    }),
  );
  const folders = wanted.filter((folder) => !members.includes(folder));
  // Such a file may name a private registry, and have its token.
  const settings = folders.map((folder) => relative(checkout, join(folder, ".npmrc")));
  return { folders, files: [...archives, ...settings] };
}

/** Empty if the folder has none that can be read. */
export function manifestIn(folder: string): { readonly [field: string]: unknown } {
  return Object(unlessThrown(() => JSON.parse(textOf(join(folder, MANIFEST)) ?? "")));
}

/** The members of the workspace whose root is `root`, except those with a lock file of their own. */
function membersOf(root: string): string[] {
  const workspace = unlessThrown(() => workspacesAt(root));
  return (workspace?.root === root ? workspace.members : [])
    .map(({ folder }) => folder)
    .filter((folder) => folder !== root && lockIn(folder) === undefined);
}

function pathsDeclaredIn(folder: string): (readonly [name: string, path: string])[] {
  const manifest = manifestIn(folder);
  return DECLARING.flatMap((field) => Object.entries(Object(manifest[field]))).flatMap(([name, version]) => {
    const path = /^(?:file:|(?=\.\.?\/))(.+)/.exec(String(version))?.[1];
    return path === undefined ? [] : [[name, path] as const];
  });
}
