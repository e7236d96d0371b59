/** Finds where a file asks for a version of a Python package. Any file may do so, so its name does not count. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { digestOf } from "../../cluster/digest.ts";
import { isFile, plainTextOf } from "../../cluster/files.ts";

export interface Requirement {
  /** As {@link packageName} spells it. For a bare URL, it may be the {@link locationOf} that URL instead. */
  readonly name: string;
  readonly text: string;
  /** The versions that it allows. Empty if it names none, or holds only on some platforms. */
  readonly range: string;
}

const NAME = String.raw`(?<![\w.-])(?<name>[A-Za-z][\w.-]*)(?:\[[\w, -]*\])?`;
const BOUNDS = String.raw`(?<range>(?:(?:===|[=~!<>]=|[<>])\s*\d[\w.+!*]*[ ,]*)+)[^"'\n#;]*`;
const MARKER = String.raw`(?:[ \t]*;[^\n#]*)?`;
const PATTERNS = [
  // A comparison in a program has spaces, and begins neither a line nor a string.
  String.raw`(?:^[ \t-]*|["'])${NAME}[ (]*(?:${BOUNDS}|@ *\w[\w+]*:\S+)${MARKER}`,
  `${NAME}${BOUNDS}${MARKER}`,
  String.raw`^${NAME}${MARKER}\r?$`,
  `^.*#egg=${NAME}`,
  // A bare URL mostly ends with the name of its package.
  String.raw`^(?:-e +)?\w+\+\w+://\S*/${NAME}(?<!\.git)(?:\.git)?(?:@[^\s@]+)?(?=\s|$)${MARKER}`,
  String.raw`^\w+://\S*/${NAME}-\d\S*\.(?:whl|tar\.gz|zip)\S*${MARKER}`,
  // Poetry and Pipenv, lock files, and Conda.
  String.raw`^${NAME} = (?:"(?<range>[\^~<>=*]*[\d*][^"\n]*).*|\{.*\b(?:version|git|url) =.*)`,
  String.raw`^name = "${NAME}"\s+version = "(?<range>.+)"`,
  String.raw`^name = "${NAME}"\r?\n(?:(?!\[\[)[^\n]*\n)*?(?:source = \{ (?:git|url)|resolved_reference|revision) = .*`,
  String.raw`^ +"${NAME}": \{[^{}]*"(?:ref|file)": ".+"`,
  String.raw`^ +"${NAME}": \{[^{}]*"version": "(?<range>==.+)"`,
  String.raw`^ *- ${NAME}=\d.*`,
].map((pattern) => new RegExp(pattern, "gm"));
const BARE_URL = /^(?:-e +)?(\w[\w+]*:\/\/\S+).*/gm;
const DOCUMENT = /\.(md|rst|adoc)$/;
const ARCHIVE = /^(.+?)-\d.*\.(whl|tar\.gz|zip)$/;

/** Python does not distinguish cases, or dots, dashes and underscores, in the name of a package. */
export function packageName(written: string): string {
  return written.toLowerCase().replace(/[-_.]+/g, "-");
}

/** The part of a package's URL that stays the same from one version to the next: its repository, or its archive's folder. */
export function locationOf(url: string): string {
  return url
    .replace(/^[\w+]+:\/\/(?:[^/@]*@)?/, "//")
    .replace(/[@#?].*/, "")
    .replace(/\.git$|\/[^/]*\.(?:whl|tar\.gz|zip)$/, "");
}

/** The archive of a package counts as a requirement of that package. */
export function requirementsIn(file: string): Requirement[] {
  const archived = ARCHIVE.exec(basename(file))?.[1];
  if (archived !== undefined && isFile(file))
    return [{ name: packageName(archived), text: digestOf(readFileSync(file)), range: "" }];
  const text = (!DOCUMENT.test(file) && plainTextOf(file)) || "";
  const named = PATTERNS.flatMap((pattern) =>
    [...text.matchAll(pattern)].map(({ 0: found, groups }) => ({
      name: packageName(groups?.name ?? ""),
      text: found.trim(),
      range: /;|markers/.test(found) ? "" : (groups?.range ?? "").replace(/[ ,]+$/, ""),
    })),
  );
  const located = [...text.matchAll(BARE_URL)].map(([found, url = ""]) => ({
    name: locationOf(url),
    text: found.trim(),
    range: "",
  }));
  return [...named, ...located];
}
