/**
 * A fingerprint of the build and the project's sources. Two machines need equal ones for a trial to give the same
 * result.
 */

import { readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { digestOf } from "../../cluster/digest.ts";
import { slashed, statsOf } from "../../cluster/files.ts";
import { UsageError } from "../../core/usage-error.ts";
import { version } from "../../core/version.ts";
import { wholeBuild } from "./build.ts";

export const Fingerprint = z.object({
  build: z.string(),
  /** The hash of each file, by its path relative to the config or system file. */
  files: z.record(z.string(), z.string()),
  /** The hash of the lockfile of its packages, if it has one. */
  packages: z.string().exactOptional(),
});
export type Fingerprint = z.infer<typeof Fingerprint>;

/** For each environment variable that the project mentions, a digest of its value in each shard. */
export const VariableDigests = z.record(z.string(), z.array(z.string()).readonly());
export type VariableDigests = z.infer<typeof VariableDigests>;

const SOURCE = /\.([cm]?[jt]s|ya?ml|py|rb|sh|go|rs|java|clj|lua|sql|conf)$/;
const ENDINGS = ["", ".ts", ".mts", ".js", ".mjs", ".yaml", ".yml", "/index.ts", "/index.js"];
const COMMENT_LINE = /^\s*(\/\/|\/?\*|#).*$/gm;
const WORD = /[\w@./-]+/g;
/** The relative path of an import that loads code, and not only types. */
const IMPORTED =
  /(?<=(?:^(?:import|export) (?!type )[^;"'=]*from |^import |\b(?:import|require)\()["'])\.[\w@./-]+(?=["'])/gm;
const LOCKFILES = ["package-lock.json", "pnpm-lock.yaml", "yarn.lock"];

/** The files that a project was loaded from. */
export interface ProjectFiles {
  readonly configFile?: string;
  /** The argument of `--system` for each system, by name. */
  readonly systemFiles?: { readonly [system: string]: string };
}

export function fingerprintOf(project: ProjectFiles): Fingerprint {
  const files: Record<string, string> = {};
  for (const entry of entriesOf(project))
    for (const [path, bytes] of filesFrom(entry)) {
      const hash = digestOf(bytes, 12);
      const name = relative(dirname(entry), path).replaceAll("\\", "/");
      files[(files[name] ?? hash) === hash ? name : `--system ${name}`] = hash;
    }
  const [entry] = entriesOf(project);
  const lockfile = entry && lockfileAbove(dirname(entry));
  const packages = lockfile && digestOf(readFileSync(lockfile, "utf8").replaceAll("\r\n", "\n"), 12);
  return { build: wholeBuild(), files, ...(packages && { packages }) };
}

/** The lockfile of a workspace lies above its projects. */
function lockfileAbove(folder: string): string | undefined {
  const own = LOCKFILES.map((name) => join(folder, name)).find((path) => statsOf(path)?.isFile());
  return own ?? (dirname(folder) === folder ? undefined : lockfileAbove(dirname(folder)));
}

/** The files that loading the config runs, relative to its folder. */
export function importsOf({ configFile }: ProjectFiles): readonly string[] {
  const entry = configFile && codeAt(resolve(configFile));
  return entry
    ? [...filesFrom(entry, IMPORTED).keys()].map((path) => slashed(relative(dirname(entry), path)))
    : [];
}

/** The text of each of the project's source files, without its comments. */
export function sourcesOf(project: ProjectFiles): ReadonlyMap<string, string> {
  const files = entriesOf(project).flatMap((entry) => [...filesFrom(entry)]);
  return new Map(
    files.flatMap(([path, text]) =>
      typeof text === "string" ? [[path, text.replace(COMMENT_LINE, "")]] : [],
    ),
  );
}

/** The files that the command line has named as the project's code. */
export function entriesOf({ configFile, systemFiles = {} }: ProjectFiles): readonly string[] {
  return [configFile ?? [], Object.values(systemFiles)].flat().flatMap(entriesIn);
}

/** `--system` names a file, or has a command in it: maelstrom:./node.py. */
function entriesIn(flag: string): readonly string[] {
  const file = codeAt(resolve(flag));
  return file === undefined
    ? (flag.match(WORD) ?? []).flatMap((word) => codeAt(resolve(word)) ?? [])
    : [file];
}

/** A file and all the code that it refers to, directly or not: imports, and the programs that its nodes run. */
export function filesFrom(entry: string, reference = WORD): ReadonlyMap<string, string | Buffer> {
  const read = (path: string) =>
    SOURCE.test(path) ? readFileSync(path, "utf8").replaceAll("\r\n", "\n") : readFileSync(path);
  const found = new Map([[entry, read(entry)]]);
  for (const [file, text] of found)
    for (const word of new Set(
      typeof text === "string" ? text.replace(COMMENT_LINE, "").match(reference) : [],
    )) {
      const isPath = (SOURCE.test(word) || /\/\w/.test(word)) && !word.includes("node_modules");
      const path = isPath ? codeAt(join(dirname(file), word)) : undefined;
      if (path !== undefined && !found.has(path)) found.set(path, read(path));
    }
  return found;
}

/** A source file or an executable. Other files, such as logs and data, may well differ between machines. */
function codeAt(path: string): string | undefined {
  return [...ENDINGS.map((ending) => path + ending), path.replace(/js$/, "ts")].find((each) => {
    const stats = statsOf(each);
    return stats?.isFile() && (SOURCE.test(each) || (stats.mode & 0o111) !== 0);
  });
}

/** A journal has no format of its own, so only the release that began a campaign goes on with it. Throws UsageError. */
export function requireThisRelease(
  path: string,
  begun: Fingerprint | undefined,
): asserts begun is Fingerprint {
  const release = begun?.build.split(" ")[0];
  if (release !== version)
    throw new UsageError(
      `${path} was started with ${release ? `Faultline ${release}` : "another release"}, so Faultline ${version} can neither resume nor merge it; finish it with that release, or start it again`,
    );
}

type Side = readonly [name: string, fingerprint: Fingerprint];

/** Describes how two fingerprints differ, with the remedy; undefined if they are equal. */
export function difference([one, a]: Side, [other, b]: Side): string | undefined {
  if (a.build !== b.build)
    return `another build of Faultline: ${one} has ${a.build}, ${other} ${b.build}; install the same on both`;
  return projectDifference([one, a], [other, b]);
}

/** Like `difference`, but ignores the builds. */
export function projectDifference(
  [one, a]: Side,
  [other, b]: Side,
  remedy = "run both in the same project, with the same --system file",
): string | undefined {
  const file = Object.keys({ ...a.files, ...b.files }).find((name) => a.files[name] !== b.files[name]);
  if (file === undefined) return undefined;
  const how =
    file in a.files && file in b.files
      ? `${file} differs between ${one} and ${other}`
      : `only ${file in a.files ? one : other} has ${file}`;
  return `another project: ${how}; ${remedy}`;
}
