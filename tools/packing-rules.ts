/**
 * Decides which files of dist/ go into the package. The compiler writes a module and a declaration for each source
 * file. Only tests and benches load those modules, and the exports refer to few of the declarations.
 */
import fs from "node:fs";
import { posix } from "node:path";
import { CHUNKED_PROGRAMS, STANDALONE_PROGRAMS } from "../cluster/installation.ts";
import manifest from "../package.json" with { type: "json" };

const RELATIVE_IMPORT = /\b(?:from |import |import\()"(\.[^"]+)\.ts"/g;

/** npm reads the rules when it packs a clone, and so does `faultline init`. */
export function writePackingRules(): void {
  const programs = [...CHUNKED_PROGRAMS, ...STANDALONE_PROGRAMS].map((path) => `${path}.js`);
  const keep = (path: string): string => `!/${path}`;
  // npm tries each exception on every file that is excluded so far, so the long list of exceptions comes first.
  const rules = [
    ...["*.d.ts", ...[...exportedDeclarations()].map(keep)],
    ...["*.js", ...["bundle/*.js", "agent/**/*.js", ...programs].map(keep)],
    ...["*.js.map", "*.tsbuildinfo", "/inputs.json", "/bench", "/projects"],
  ];
  fs.writeFileSync("dist/.npmignore", `${rules.join("\n")}\n`);
}

/** The declarations of the exports and all that they import, by their paths in dist/. */
export function exportedDeclarations(): ReadonlySet<string> {
  const found = new Set(Object.values(manifest.exports).map(({ types }) => posix.relative("dist", types)));
  for (const file of found)
    for (const [, path] of fs.readFileSync(`dist/${file}`, "utf8").matchAll(RELATIVE_IMPORT)) {
      const imported = posix.join(posix.dirname(file), `${path}.d.ts`);
      // An example in a comment may import a file of the user's.
      if (fs.existsSync(`dist/${imported}`)) found.add(imported);
    }
  return found;
}
