/** Which files of a context BuildKit wants, if it names the paths that the Dockerfile uses. */
import fs from "node:fs";
import { join, posix } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { slashed, statsOf } from "../../files.ts";
import { patternOf } from "./patterns.ts";

const WILDCARD = /[*?[\\]/;
const MOST_LINKS = 40;

/**
 * Tells the names, with slashes, that lie at, above or below one of the `paths` or of the symbolic links on their way.
 * A path may have wildcards. Without any path, all files are wanted. Too many files only cost time, so any doubt adds some.
 */
export function wantedIn(directory: string, paths: readonly string[]): (name: string) => boolean {
  const found = new Set<string>(paths.length === 0 ? ["/"] : []);
  const follow = (folder: string, [part, ...rest]: readonly string[], links: number): void => {
    const names = part === undefined ? undefined : matchesIn(join(directory, folder), part);
    if (names === undefined) found.add(folder);
    for (const name of (names ?? []).map((each) => posix.join(folder, each))) {
      const stats = statsOf(join(directory, name), fs.lstatSync);
      if (stats?.isSymbolicLink()) {
        found.add(name);
        const target = slashed(fs.readlinkSync(join(directory, name)));
        const end = target.startsWith("/") ? target : posix.join(folder, target);
        if (links < MOST_LINKS) follow("/", [...partsOf(end), ...rest], links + 1);
      } else if (stats?.isDirectory()) follow(name, rest, links);
      // A path that cannot be examined is wanted too, so that sending it tells why.
      else if (stats === undefined || rest.length === 0) found.add(name);
    }
  };
  for (const path of paths) follow("/", partsOf(path), 0);
  const above = new Set([...found].flatMap(wayTo));
  return (name) => above.has(`/${name}`) || wayTo(`/${name}`).some((each) => found.has(each));
}

/** The names that one part of a path may stand for. Undefined if it may stand for anything below the folder. */
function matchesIn(folder: string, part: string): string[] | undefined {
  if (!WILDCARD.test(part)) return [part];
  const rule = part.includes("**") ? undefined : unlessThrown(() => patternOf(`./${part}`).rule);
  const names = unlessThrown(() => fs.readdirSync(folder));
  return rule && names?.filter((name) => name === part || rule.test(name));
}

/** No path leads out of the context. */
function partsOf(path: string): string[] {
  return posix.join("/", path).split("/").filter(Boolean);
}

/** The folders above an absolute path, and the path itself. */
function wayTo(path: string): string[] {
  return path === "/" ? [path] : [...wayTo(posix.dirname(path)), path];
}
