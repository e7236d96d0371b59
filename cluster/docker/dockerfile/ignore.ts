/** The files that `.dockerignore` keeps from a build. */
import fs from "node:fs";
import { join, relative, resolve } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { namesIn, slashed, statsOf, textOf } from "../../files.ts";
import { isListed, mayHoldException, type PathPattern, patternOf } from "./patterns.ts";

/** Tells the paths that the Dockerfile's own `.dockerignore` lists, or else the directory's. Throws UsageError. */
export function ignoredIn(directory: string, dockerfile: string): (path: string) => boolean {
  const own = resolve(directory, `${dockerfile}.dockerignore`);
  const patterns = patternsIn(fs.existsSync(own) ? own : join(directory, ".dockerignore"));
  const isIgnored = (path: string): boolean => {
    const name = slashed(relative(directory, path));
    if (!isListed(patterns, name)) return false;
    // Installed packages are too many to ask for each file.
    if (!mayHoldException(patterns, name) || !statsOf(path, fs.lstatSync)?.isDirectory()) return true;
    // An ignored directory may be unreadable, as a database's volume is.
    return namesIn(path).every((inside) => isIgnored(join(path, inside)));
  };
  return isIgnored;
}

/** As in Docker, a comment has its `#` in the first column. */
function patternsIn(file: string): PathPattern[] {
  const text = textOf(file) ?? "";
  if (/\0|\r[^\r\n]/.test(text))
    throw new UsageError(
      `Docker cannot read the lines of ${file}; save it as UTF-8, with LF or CRLF line ends`,
    );
  return text.split("\n").flatMap((line, i) => {
    try {
      return line.startsWith("#") || line.trim() === "" ? [] : patternOf(slashed(line.trim()));
    } catch (error) {
      throw new UsageError(`${file}:${i + 1}: ${(error as Error).message}`);
    }
  });
}
