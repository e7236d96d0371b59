/** The version of Node that a project asks for, as an input of the action `setup-node`. */
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import semver from "semver";
import { slashed } from "../../cluster/files.ts";
import { textOf } from "../../cluster/services/start/files.ts";
import { fieldsOf, upwards } from "../../cluster/services/start/packages.ts";
import { isOldNode, LEAST_NODE, LEAST_NODE_RELEASE } from "../../core/version.ts";

export type NodeVersion =
  { readonly "node-version": string | number } | { readonly "node-version-file": string };

interface Choice {
  readonly input: NodeVersion;
  /** What the project asks for instead, if that is too old for Faultline. */
  readonly tooOld?: string;
}

const LEAST: NodeVersion = { "node-version": LEAST_NODE };

/** The names of the releases with long-term support are in alphabetical order, and that of Node 26 begins with L. */
const isTooOld = (version: string): boolean => isOldNode(version) || /^lts\/[a-k]/i.test(version);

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
  return choiceIn(folder).input;
}

/** A sentence for the user if the workflow cannot set up the version that the project asks for. Throws UsageError. */
export function raisedNode(folder: string = process.cwd()): string | undefined {
  const { tooOld } = choiceIn(folder);
  return (
    tooOld &&
    `Your project asks for Node ${tooOld}, but Faultline needs Node ${LEAST_NODE_RELEASE}. So the workflow builds and tests your project with Node ${LEAST_NODE}.`
  );
}

function choiceIn(folder: string): Choice {
  const above = upwards(folder);
  const top = above.findIndex((each) => existsSync(join(each, ".git")));
  const folders = above.slice(0, Math.max(top, 0) + 1);
  const [found] = [...folders.flatMap((each) => pinsIn(each, folder)), ...folders.flatMap(rangesIn)];
  return found ?? { input: LEAST };
}

function pinsIn(folder: string, project: string): readonly Choice[] {
  const inFiles = PINS.flatMap(([file, pattern]): Choice | [] => {
    const text = (textOf(join(folder, file)) ?? "").replaceAll("\r", "");
    const version = pattern.exec(text)?.[1]?.replace(/^lts$/, "lts/*");
    if (version === undefined) return [];
    if (isTooOld(version)) return { input: LEAST, tooOld: version };
    // The action reads such a plain file itself, so the workflow follows a later change of the version.
    const isPlain = text.trim().replace(/^v/, "") === version;
    return isPlain
      ? { input: { "node-version-file": slashed(relative(project, join(folder, file))) } }
      : exactly(version);
  });
  return [...inFiles, ...fromRange(Object(fieldsOf(join(folder, "package.json")).volta).node)];
}

function rangesIn(folder: string): readonly Choice[] {
  const { devEngines, engines } = fieldsOf(join(folder, "package.json"));
  const runtime = [Object(devEngines).runtime].flat().find((each) => Object(each).name === "node");
  return [Object(runtime).version, Object(engines).node].flatMap(fromRange);
}

/** Takes the newest major version at which a part of the range begins. */
function fromRange(given: unknown): readonly Choice[] {
  const range = typeof given === "string" ? given.trim() : "";
  // A range that ends within a major version would exclude the newest release of that version.
  const narrow = /^[=~v]*(\d+\.\d+(\.\d+)?)(\.x)?$/.exec(range)?.[1];
  if (narrow !== undefined && !isTooOld(narrow)) return [exactly(range.startsWith("~") ? range : narrow)];
  if (semver.validRange(range) === null) return [];
  const newest = Math.max(...range.split("||").map((part) => semver.minVersion(part)?.major ?? 0));
  if (newest === 0) return [];
  if (newest >= LEAST_NODE) return [{ input: { "node-version": newest } }];
  return [{ input: LEAST, ...(!semver.intersects(range, `${LEAST_NODE}`) && { tooOld: range }) }];
}

function exactly(version: string): Choice {
  return { input: { "node-version": /^\d+$/.test(version) ? Number(version) : version } };
}
