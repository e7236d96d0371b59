/** The version of Node that a project asks for, as an input of the action `setup-node`. */
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { slashed } from "../../cluster/files.ts";
import { textOf } from "../../cluster/services/start/files.ts";
import { fieldsOf, upwards } from "../../cluster/services/start/packages.ts";
import { LEAST_NODE } from "../../core/version.ts";

export type NodeVersion =
  { readonly "node-version": string | number } | { readonly "node-version-file": string };

/** The names of the releases with long-term support are in alphabetical order, and that of Node 26 begins with L. */
const isTooOld = (version: string): boolean =>
  Number.parseInt(version, 10) < LEAST_NODE || /^lts\/[a-k]/i.test(version);

const VERSION = String.raw`v?(\d+(?:\.\d+){0,2}|lts/[a-z*]+|lts|latest|node)`;
const ALONE = new RegExp(String.raw`^[ \t]*${VERSION}[ \t]*(#.*)?$`, "im");
const IN_TOML = new RegExp(String.raw`^node(?:js)? *= *(?:\[|\{ *version *=)? *["']${VERSION}["']`, "im");

/** The files of version managers, in their order of precedence. The first group of each pattern is the version. */
const PINS: readonly (readonly [file: string, pattern: RegExp])[] = [
  [".nvmrc", ALONE],
  [".node-version", ALONE],
  [".tool-versions", new RegExp(String.raw`^node(?:js)?[ \t]+${VERSION}(?!\S)`, "im")],
  ["mise.toml", IN_TOML],
  [".mise.toml", IN_TOML],
];

/**
 * Looks in the folder, and then in those above it up to the top of its repository. A version that a version manager
 * pins comes before a range in package.json. A version that is too old for Faultline is raised. Throws UsageError.
 */
export function nodeVersion(folder: string = process.cwd()): NodeVersion {
  const above = upwards(folder);
  const top = above.findIndex((each) => existsSync(join(each, ".git")));
  const folders = above.slice(0, Math.max(top, 0) + 1);
  const [found] = [...folders.flatMap((each) => pinsIn(each, folder)), ...folders.flatMap(rangesIn)];
  return found ?? { "node-version": LEAST_NODE };
}

function pinsIn(folder: string, project: string): readonly NodeVersion[] {
  const inFiles = PINS.flatMap(([file, pattern]): NodeVersion | [] => {
    const text = (textOf(join(folder, file)) ?? "").replaceAll("\r", "");
    const version = pattern.exec(text)?.[1]?.replace(/^lts$/, "lts/*");
    if (version === undefined) return [];
    if (isTooOld(version)) return { "node-version": LEAST_NODE };
    // The action reads such a plain file itself, so the workflow follows a later change of the version.
    const isPlain = text.trim().replace(/^v/, "") === version;
    return isPlain
      ? { "node-version-file": slashed(relative(project, join(folder, file))) }
      : exactly(version);
  });
  return [...inFiles, ...fromRange(Object(fieldsOf(join(folder, "package.json")).volta).node)];
}

function rangesIn(folder: string): readonly NodeVersion[] {
  const { devEngines, engines } = fieldsOf(join(folder, "package.json"));
  const runtime = [Object(devEngines).runtime].flat().find((each) => Object(each).name === "node");
  return [Object(runtime).version, Object(engines).node].flatMap(fromRange);
}

/** Takes the newest major version that a range names. */
function fromRange(given: unknown): readonly NodeVersion[] {
  const range = typeof given === "string" ? given.trim() : "";
  // A range that ends within a major version would exclude the newest release of that version.
  const narrow = /^[=~v]*(\d+\.\d+(\.\d+)?)(\.x)?$/.exec(range)?.[1];
  if (narrow !== undefined && !isTooOld(narrow)) return [exactly(range.startsWith("~") ? range : narrow)];
  const majors = [...range.matchAll(/(?<![\d.<]|<=|<=? )\d+/g)].map(Number);
  if (majors.length === 0) return [];
  return [{ "node-version": Math.max(...majors, LEAST_NODE) }];
}

function exactly(version: string): NodeVersion {
  return { "node-version": /^\d+$/.test(version) ? Number(version) : version };
}
