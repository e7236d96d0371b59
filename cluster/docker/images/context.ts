/** The files that a build may use. dockerode's own packing drops an ignored Dockerfile, and sends ignored nested files. */
import fs from "node:fs";
import { join, normalize, relative, sep } from "node:path";
import dockerignore from "@balena/dockerignore";
import { pack } from "tar-fs";
import { namesIn } from "../../files.ts";

/** A tar stream of the directory, without what the Dockerfile's own `.dockerignore` lists, or else the directory's. */
export function packContext(directory: string, dockerfile: string): NodeJS.ReadableStream {
  const own = join(directory, `${dockerfile}.dockerignore`);
  const file = fs.existsSync(own) ? own : join(directory, ".dockerignore");
  const patterns = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  // The package is CommonJS, but its types describe a default export.
  const rules = (dockerignore as unknown as typeof dockerignore.default)({ ignorecase: false }).add(patterns);
  const hasExceptions = /^\s*!/m.test(patterns);
  const isIgnored = (path: string): boolean => {
    const name = relative(directory, path);
    // The daemon reads these two.
    if (name === ".dockerignore" || (normalize(dockerfile) + sep).startsWith(name + sep)) return false;
    if (!rules.ignores(name)) return false;
    if (!hasExceptions || !fs.lstatSync(path).isDirectory()) return true;
    // An ignored directory may be unreadable, as a database's volume is.
    return namesIn(path).every((inside) => isIgnored(join(path, inside)));
  };
  return pack(directory, { ignore: isIgnored });
}
