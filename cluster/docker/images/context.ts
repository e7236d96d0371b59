/** The files that a build may use. dockerode's own packing drops an ignored Dockerfile, and sends ignored nested files. */
import fs from "node:fs";
import { join, normalize, relative, resolve, sep } from "node:path";
import { pack } from "tar-fs";
import { UsageError } from "../../../core/usage-error.ts";
import { namesIn, slashed, statsOf, textOf } from "../../files.ts";
import { isListed, mayHoldException, type PathPattern, patternOf } from "./patterns.ts";

/** A tar stream of the directory. The daemon reads the Dockerfile and `.dockerignore` even if they are ignored. */
export function packContext(directory: string, dockerfile: string): NodeJS.ReadableStream {
  const isIgnored = ignoredIn(directory, dockerfile);
  const isRead = (name: string): boolean =>
    name === ".dockerignore" || (normalize(dockerfile) + sep).startsWith(name + sep);
  return pack(directory, { ignore: (path) => !isRead(relative(directory, path)) && isIgnored(path) });
}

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
