/** Finds the user's clone of each submodule of a commit, which may have been moved or removed since. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { statsOf } from "../../cluster/files.ts";
import { shortHash } from "../store/commit.ts";
import { Repository, type Submodule } from "./repository.ts";
import { Untestable } from "./scratch.ts";

/**
 * Leaves out a submodule that the user has never initialized, since the working tree does without it too. `root` is the
 * outermost repository. Throws Untestable.
 */
export function submodulesFor(
  source: Repository,
  commit: string,
  root: Repository,
): (Submodule & { readonly repository: Repository })[] {
  return source.submodulesOf(commit).flatMap((submodule) => {
    const { path, commit: wanted } = submodule;
    const folder = join(source.top, path);
    const inPlace = isClone(folder) ? new Repository(folder) : undefined;
    const has = (clone: Repository): boolean => clone.commitOf(wanted) !== undefined;
    const repository = inPlace && has(inPlace) ? inPlace : clonesOf(root, folder).find(has);
    if (repository !== undefined) return { ...submodule, repository };
    if (inPlace === undefined && isUninitialized(source, commit, path)) return [];
    const reason = `its submodule ${path} is at commit ${shortHash(wanted)}, which no clone here has`;
    throw new Untestable(
      reason,
      inPlace
        ? `Run git fetch ${inPlace.isShallow ? "--unshallow" : "--all"} in ${folder}`
        : "Check that commit out once, run git submodule update --init --recursive, and return to your branch",
    );
  });
}

export function isClone(folder: string): boolean {
  return existsSync(join(folder, ".git"));
}

/** Whether HEAD still has the submodule, under its path or its name, with an empty folder. */
function isUninitialized(source: Repository, commit: string, path: string): boolean {
  const name = source.submoduleNames(commit).get(path);
  const names = source.submoduleNames("HEAD");
  return source
    .submodulesOf("HEAD")
    .filter((each) => each.path === path || (name !== undefined && names.get(each.path) === name))
    .some((each) => !isClone(join(source.top, each.path)));
}

/** The submodules of today's working tree, and those that Git keeps after their removal, for which `folder` stands in. */
function clonesOf(repository: Repository, folder: string): Repository[] {
  const present = repository.submodules.map(({ path }) => join(repository.top, path)).filter(isClone);
  return [
    ...present.map((top) => new Repository(top)).flatMap((each) => [each, ...clonesOf(each, folder)]),
    ...gitDirectoriesIn(repository.pathOf("modules")).map((directory) => new Repository(folder, directory)),
  ];
}

function gitDirectoriesIn(folder: string): string[] {
  if (existsSync(join(folder, "HEAD"))) return [folder, ...gitDirectoriesIn(join(folder, "modules"))];
  if (!statsOf(folder)?.isDirectory()) return [];
  return readdirSync(folder).flatMap((name) => gitDirectoriesIn(join(folder, name)));
}
