/** The files that a build may use. dockerode's own packing drops an ignored Dockerfile, and sends ignored nested files. */
import fs from "node:fs";
import { isAbsolute, join, relative, resolve, sep } from "node:path";
import { pack } from "tar-fs";
import { UsageError } from "../../../core/usage-error.ts";
import { namesIn, slashed, statsOf, textOf } from "../../files.ts";
import { isListed, mayHoldException, type PathPattern, patternOf } from "./patterns.ts";

/** The name in the archive of a Dockerfile that is outside the directory. */
const ADDED = ".dockerfile.faultline";

/**
 * A tar stream of the directory, and the Dockerfile's name in it. The daemon reads the Dockerfile and `.dockerignore`
 * even if they are ignored.
 */
export function packContext(
  directory: string,
  dockerfile: string,
): { readonly archive: NodeJS.ReadableStream; readonly dockerfile: string } {
  const isIgnored = ignoredIn(directory, dockerfile);
  const file = resolve(directory, dockerfile);
  const inside = relative(directory, file);
  const added = inside.startsWith(`..${sep}`) || isAbsolute(inside) ? fs.readFileSync(file) : undefined;
  const isRead = (name: string): boolean => name === ".dockerignore" || (inside + sep).startsWith(name + sep);
  const archive = pack(directory, {
    ignore: (path) => !isRead(relative(directory, path)) && isIgnored(path),
    finalize: false,
    finish(packed) {
      if (added !== undefined) packed.entry({ name: ADDED, mtime: new Date(0) }, added);
      packed.finalize();
    },
  });
  return { archive, dockerfile: added === undefined ? slashed(inside) : ADDED };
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
