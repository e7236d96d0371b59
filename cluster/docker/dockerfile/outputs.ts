/**
 * Which of the project's files a skipped build may have written. An image gets them although no `COPY` brought them, and
 * although `.dockerignore` may list them, so a mere mention of a name is not enough.
 */
import { basename, join } from "node:path";
import { isFile, namesIn, textOf } from "../../files.ts";
import { hasCode, isPackages } from "./local-files.ts";

const USUAL_OUTPUT = /^(dist|build|lib|out|bin|target|gen|generated|\.next|\.output)$/;
/** The files that may name another place for a build's output. */
const BUILD_SETTINGS = /^(package\.json|tsconfig.*\.json|Makefile|go\.mod)$/;
/** The places where a path stands for an output. */
const NAMING = [
  // An option or a setting of a compiler, and the entry points of a package.
  /(?:\s-[od]|\s--(?:\w+_out|out[\w-]*|dist-dir)|"(?:outDir|outFile|main|module|bin)":)[\s=]*(\S+)/gi,
  // What a later stage copies.
  /^\s*COPY\b.*--from=\S+(.*)\s\S+\s*$/gim,
  // The program that a command starts.
  /(?:^\s*(?:CMD|ENTRYPOINT)|"start[\w:-]*":)(?:.*?\b(?:node|python[\d.]*|java)\b(?:[\s",]+-[^\s",]+)*)?[\s"[,]+([^\s",]+)/gim,
];

/** Tells code under a usual name, under a name that the project gives to an output, or beside its source. */
export function outputFilter(folder: string, dockerfile: string): (path: string) => boolean {
  const settings = namesIn(folder).filter((name) => BUILD_SETTINGS.test(name));
  const text = [dockerfile, ...settings.map((name) => textOf(join(folder, name)))].join("\n");
  const wordsIn = (part: string): Set<string> => new Set(part.match(/[\w.-]+/g));
  const paths = NAMING.flatMap((pattern) => Array.from(text.matchAll(pattern), ([, path]) => path));
  const [outputs, mentioned] = [wordsIn(paths.join(" ")), wordsIn(text)];
  return (path) => {
    const name = basename(path);
    const isGenerated = /_pb2?[._]/.test(name) || (name.endsWith("js") && isFile(path.replace(/js$/, "ts")));
    // A Makefile has many ways to name the program that it links.
    const isProgram = mentioned.has(name) && !name.includes(".") && isFile(path);
    const isOutput = USUAL_OUTPUT.test(name) || outputs.has(name) || isGenerated || isProgram;
    return isOutput && !isPackages(path) && hasCode(path);
  };
}
