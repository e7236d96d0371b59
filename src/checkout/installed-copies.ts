/** Finds copies of the project that were installed outside the repository, and that no node's command names. */
import { readFileSync, realpathSync } from "node:fs";
import { basename } from "node:path";
import { isFile, isInside, plainTextOf } from "../../cluster/files.ts";
import { onPath } from "../../cluster/installation.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { isOfSystemPackage } from "../run/outside/system-packages.ts";

const PYTHON = /^python[\d.]*$/;
/** An installer notes where a package came from (PEP 610), and lists the digests of its files in RECORD. */
const LISTING = `import glob, json, os, sys, urllib.parse
for site in sys.path:
    for file in glob.glob(glob.escape(site) + "/*.dist-info/direct_url.json"):
        origin = json.load(open(file))
        url, folder = urllib.parse.urlparse(origin["url"]), origin.get("dir_info", {})
        package = [os.path.dirname(file) + "/RECORD", urllib.parse.unquote(url.path), folder.get("editable", False)]
        if url.scheme == "file": print(json.dumps(package), file=open(sys.argv[1], "a"))`;

export type PythonPackage = readonly [record: string, origin: string, isEditable: boolean];

/** Commands that append a line to `file` for each package that was installed from a local path. `config` may name a Python. */
export function pythonListings(config: string, file: string): string[][] {
  const named = (config.match(/[\w./-]+/g) ?? []).filter((word) => PYTHON.test(basename(word)));
  return [...new Set(["python3", ...named])].map((python) => [python, "-B", "-c", LISTING, file]);
}

/**
 * A program outside `top` that `config` names, and that was compiled in one of the folders `origins`. A compiler leaves
 * the paths of the sources in a program, so one that `go install` has put on the PATH shows where it came from.
 */
export function programCompiledIn(
  origins: readonly string[],
  config: string,
  top: string,
): string | undefined {
  const words = new Set(config.match(/(?<![\w./-])([a-z][\w.+-]*|\/[\w./+-]+)/gi));
  return [...words]
    .flatMap((word) => (word.startsWith("/") ? word : (onPath(word) ?? [])))
    .filter((file) => isFile(file) && plainTextOf(file) === undefined)
    .find((file) => {
      const real = realpathSync(file);
      if (real === process.execPath || isInside(top, real)) return false;
      const bytes = unlessThrown(() => readFileSync(file));
      return origins.some((origin) => bytes?.includes(`${origin}/`)) && !isOfSystemPackage(real, top);
    });
}
