/** The files that a build may use. dockerode's own packing drops an ignored Dockerfile, and sends ignored nested files. */
import fs from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { Readable } from "node:stream";
import { pack } from "tar-fs";
import { UsageError } from "../../../core/usage-error.ts";
import { digestOf } from "../../digest.ts";
import { namesIn, slashed, statsOf, textOf } from "../../files.ts";
import type { Sources } from "./buildkit.ts";
import { filesIn } from "./file-sync.ts";
import { isListed, mayHoldException, type PathPattern, patternOf } from "./patterns.ts";
import { wantedIn } from "./wanted.ts";

/** The name in the archive of a Dockerfile that is ignored, or outside the directory. */
const ADDED = ".dockerfile.faultline";
const IGNORE_FILE = ".dockerignore";

/** For BuildKit, which gets the Dockerfile in a folder of its own: the Dockerfile's name, and the files of each folder. */
export function syncedContext(
  directory: string,
  dockerfile: string,
): Pick<Sources, "key" | "filesOf"> & { readonly dockerfile: string } {
  const isIgnored = ignoredIn(directory, dockerfile);
  const file = resolve(directory, dockerfile);
  const name = basename(file);
  const own = [name, name + IGNORE_FILE].flatMap((each) => {
    const path = join(dirname(file), each);
    return fs.existsSync(path) ? { name: each, path: fs.realpathSync(path) } : [];
  });
  const filesOf: Sources["filesOf"] = (folder, wanted) => {
    if (folder === "dockerfile") return own;
    const isWanted = wantedIn(directory, wanted);
    return filesIn(directory, (path) => !isWanted(slashed(relative(directory, path))) || isIgnored(path));
  };
  return { dockerfile: name, key: digestOf(resolve(directory), 32), filesOf };
}

/**
 * For the classic builder: a tar stream of the directory, and the Dockerfile's name in it. That builder reads the
 * Dockerfile and `.dockerignore`, and then deletes each of the two if `.dockerignore` lists it.
 */
export function packContext(
  directory: string,
  dockerfile: string,
): { readonly archive: NodeJS.ReadableStream; readonly dockerfile: string } {
  const isIgnored = ignoredIn(directory, dockerfile);
  const [file, ignoreFile] = [resolve(directory, dockerfile), join(directory, IGNORE_FILE)];
  const inside = relative(directory, file);
  const isOutside = inside.startsWith(`..${sep}`) || isAbsolute(inside);
  const added: { [name: string]: string | Buffer } = {};
  if (isOutside || isIgnored(file)) {
    const kept = isIgnored(ignoreFile) ? undefined : textOf(ignoreFile);
    added[ADDED] = fs.readFileSync(file);
    added[IGNORE_FILE] = `${kept ?? IGNORE_FILE}\n${ADDED}\n`;
  }
  const archive = pack(directory, {
    ignore: (path) => Object.hasOwn(added, relative(directory, path)) || isIgnored(path),
    finalize: false,
    finish(packed) {
      for (const [name, text] of Object.entries(added)) packed.entry({ name, mtime: new Date(0) }, text);
      packed.finalize();
    },
  });
  return {
    archive: Readable.from(archive, { objectMode: false }),
    dockerfile: ADDED in added ? ADDED : slashed(inside),
  };
}

/** The cause and the remedy, if an error says that a file of the context cannot be read. */
export function unreadableIn(error: unknown): string | undefined {
  const { code, path } = Object(error) as NodeJS.ErrnoException;
  const otherwise = `or list it in ${IGNORE_FILE} if the image does not need it`;
  if (path === undefined) return undefined;
  if (code === "EACCES" || code === "EPERM")
    return `you have no permission to read ${path}; make it readable, ${otherwise}`;
  // Node replaces the bytes of a name that are not UTF-8, and then does not find the file.
  return code === "ENOENT" && path.includes("\uFFFD")
    ? `the name of ${path} is not UTF-8; rename it, ${otherwise}`
    : undefined;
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
