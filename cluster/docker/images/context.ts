/** The files that a build may use. dockerode's own packing drops an ignored Dockerfile, and sends ignored nested files. */
import fs from "node:fs";
import { join, normalize, relative, sep } from "node:path";
import dockerignore from "@balena/dockerignore";
import { pack } from "tar-fs";
import { namesIn, statsOf, textOf } from "../../files.ts";

/** A tar stream of the directory. The daemon reads the Dockerfile and `.dockerignore` even if they are ignored. */
export function packContext(directory: string, dockerfile: string): NodeJS.ReadableStream {
  const isIgnored = ignoredIn(directory, dockerfile);
  const isRead = (name: string): boolean =>
    name === ".dockerignore" || (normalize(dockerfile) + sep).startsWith(name + sep);
  return pack(directory, { ignore: (path) => !isRead(relative(directory, path)) && isIgnored(path) });
}

/** Tells the paths that the Dockerfile's own `.dockerignore` lists, or else the directory's. */
export function ignoredIn(directory: string, dockerfile: string): (path: string) => boolean {
  const own = join(directory, `${dockerfile}.dockerignore`);
  const file = fs.existsSync(own) ? own : join(directory, ".dockerignore");
  const patterns = textOf(file) ?? "";
  // The package is CommonJS, but its types describe a default export.
  const rules = (dockerignore as unknown as typeof dockerignore.default)({ ignorecase: false }).add(patterns);
  const exceptions = Array.from(patterns.matchAll(/^\s*!\s*(?:\.?\/)?(.*\S)/gm), ([, path = ""]) =>
    path.split("/"),
  );
  // Installed packages are too many to ask for each file.
  const mayHoldException = (name: string): boolean =>
    exceptions.some(
      ([top = "", ...below]) =>
        top.includes("**") || (below.length > 0 && (/[*?[\\]/.test(top) || top === name.split(sep)[0])),
    );
  const isIgnored = (path: string): boolean => {
    if (!rules.ignores(relative(directory, path))) return false;
    if (!mayHoldException(relative(directory, path)) || !statsOf(path, fs.lstatSync)?.isDirectory())
      return true;
    // An ignored directory may be unreadable, as a database's volume is.
    return namesIn(path).every((inside) => isIgnored(join(path, inside)));
  };
  return isIgnored;
}
