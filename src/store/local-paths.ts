/** Removes this machine's directories from text, for files that are sent to others. */

import { existsSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { slashed } from "../../cluster/files.ts";

/** Returns a function that writes paths relative to the directory of a `run`, the working directory, or the home. */
export function localPaths(run?: string): (text: string) => string {
  const names = new Map([
    [slashed(homedir()), "~"],
    [slashed(resolve()), "."],
  ]);
  if (run !== undefined) names.set(slashed(resolve(run)), "RUN");
  const pattern = patternOf([...names.keys()]);
  return (text) => text.replace(pattern, (_, path: string) => names.get(slashed(path)) as string);
}

/** Like `localPaths`, for a command line, which must still name the same files: its shell expands the directories again. */
export function portableCommand(line: string): string {
  const pattern = patternOf([homedir(), resolve()]);
  return line.replace(/(?:'[^']*'|"'"|\\'|[^\s'])+/g, (word) =>
    word.replace(pattern, (found, path: string, at: number) => {
      const isQuoted =
        word
          .slice(0, at)
          .replace(/'(?:\\'|"'")'/g, "")
          .split("'").length %
          2 ===
        0;
      if (resolve(path) === resolve() && found === path && at === Number(isQuoted)) return ".";
      const variable = resolve(path) === resolve() ? '"$PWD"' : '"$HOME"';
      return found.slice(0, -path.length) + (isQuoted ? `'${variable}'` : variable);
    }),
  );
}

/** A file's path relative to the working directory, with links resolved, since store/latest changes. */
export function fromHere(file: string): string {
  const folder = existsSync(dirname(file)) ? realpathSync(dirname(file)) : dirname(file);
  return slashed(relative(".", join(folder, basename(file))));
}

/** Matches one of the directories, also as a URL; the first group is the directory. */
function patternOf(paths: readonly string[]): RegExp {
  const choices = paths
    .map(slashed)
    // "/app" says nothing of a machine, and may as well be a key of the system under test.
    .filter((path) => path.lastIndexOf("/") > 0)
    .sort((a, b) => b.length - a.length)
    .map((path) => path.split("/").map(RegExp.escape).join(`[/\\${sep}]`));
  return new RegExp(`(?:file:///?|(?<![\\w.-]))(${choices.join("|") || "(?!)"})(?![\\w-]|\\.\\w)`, "g");
}
