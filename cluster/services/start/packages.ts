/** The packages of a project: their manifests, workspaces and installed programs. */
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { foldersIn, isFile, isFolder, join, realPath, resolve, textOf } from "./files.ts";

type Fields = { readonly [name: string]: unknown };

export interface Package {
  readonly folder: string;
  readonly manifest: Fields;
}

/** Bytes that hold any `#!` line. */
const HEAD = 256;

/** None if the file is missing. Throws UsageError. */
export function fieldsOf(file: string, parse: (text: string) => unknown = JSON.parse): Fields {
  const text = textOf(file);
  try {
    return text === undefined ? {} : Object(parse(text));
  } catch (error) {
    throw new UsageError(`${file} cannot be read: ${(error as Error).message.split("\n")[0]}; correct it`);
  }
}

/** The folder, and those that hold it. */
export function upwards(folder: string): string[] {
  return folder === dirname(folder) ? [folder] : [folder, ...upwards(dirname(folder))];
}

function isPackage(folder: string): boolean {
  return isFile(join(folder, "package.json"));
}

/** The nearest one. */
export function packageAt(cwd: string): Package {
  const folder = upwards(cwd).find(isPackage) ?? cwd;
  return { folder, manifest: fieldsOf(join(folder, "package.json")) };
}

export function scriptsOf({ manifest }: Package): ReadonlyMap<string, string> {
  return new Map(
    Object.entries<string>(Object(manifest.scripts)).filter(([, text]) => typeof text === "string"),
  );
}

/** The nearest folder that lists workspaces, and those. */
export function workspacesAt(cwd: string): { readonly root: string; readonly members: readonly Package[] } {
  const yaml = (text: string): unknown => createRequire(import.meta.url)("yaml").parse(text);
  for (const root of upwards(cwd)) {
    const { workspaces } = fieldsOf(join(root, "package.json"));
    const listed =
      fieldsOf(join(root, "pnpm-workspace.yaml"), yaml).packages ?? Object(workspaces).packages ?? workspaces;
    if (!Array.isArray(listed)) continue;
    const folders = new Set<string>();
    for (const pattern of listed.map(String).flatMap(alternativesOf))
      for (const folder of foldersAt(root, pattern.replace(/^!/, "").split("/")))
        folders[pattern[0] === "!" ? "delete" : "add"](folder);
    return { root, members: [...folders].filter(isPackage).map(packageAt) };
  }
  return { root: cwd, members: [] };
}

/** The patterns that one with braces stands for, such as `{apps,packages}/*`. */
function alternativesOf(pattern: string): string[] {
  const [, before, choices, after] = /^(.*)\{([^{}]*)\}(.*)$/.exec(pattern) ?? [];
  return choices?.split(",").flatMap((each) => alternativesOf(`${before}${each}${after}`)) ?? [pattern];
}

function foldersAt(folder: string, pattern: readonly string[]): string[] {
  const [first, ...rest] = pattern;
  if (!isFolder(folder)) return [];
  if (first === undefined) return [folder];
  if (!first.includes("*")) return foldersAt(resolve(folder, first), rest);
  const below = foldersIn(folder)
    .filter((name) => !/^(\.|node_modules$)/.test(name) && matches(first, name))
    .flatMap((name) => foldersAt(join(folder, name), first === "**" ? pattern : rest));
  return [...(first === "**" ? foldersAt(folder, rest) : []), ...below.sort()];
}

/** A star stands for any text. */
export function matches(pattern: string, text: string): boolean {
  return new RegExp(`^${pattern.split(/\*+/).map(RegExp.escape).join(".*")}$`).test(text);
}

/** What a package manager adds to the PATH. */
export function binFolders(cwd: string): string[] {
  return upwards(cwd)
    .map((folder) => join(folder, "node_modules/.bin"))
    .filter(isFolder);
}

/** The file of a program of `node_modules/.bin`. */
export function installedProgram(name: string, cwd: string): string | undefined {
  return binFolders(cwd)
    .map((folder) => join(folder, name))
    .find(isFile);
}

/** The program that `npx` finds in a manifest: one of the project itself, or the first of the package `name`. */
export function declaredProgram(name: string, cwd: string): string | undefined {
  const installed = upwards(cwd)
    .map((folder) => join(folder, "node_modules", name))
    .find(isPackage);
  const { folder, manifest } = packageAt(installed ?? cwd);
  const programs =
    typeof manifest.bin === "string" ? { [String(manifest.name)]: manifest.bin } : Object(manifest.bin);
  const file = programs[name] ?? (manifest.name === name ? Object.values(programs)[0] : undefined);
  return typeof file === "string" ? join(folder, file) : undefined;
}

/** The file behind an entry of `.bin`, which is a link, or for pnpm a shell script. */
export function behindShim(file: string): string {
  if (!file.includes("/node_modules/.bin/")) return file;
  const target =
    interpreterOf(file)[0]?.endsWith("sh") && /"\$basedir\/([^"]+)" +"\$@"/.exec(textOf(file) ?? "")?.[1];
  const real = target ? resolve(dirname(file), target) : file;
  return isFile(real) ? realPath(real) : file;
}

/** The words of a file's `#!` line, without `env`. */
export function interpreterOf(file: string): string[] {
  return (
    /^#! *(?:\S*\/env +(?:-S +)?)?(.+)/
      .exec(textOf(file, HEAD) ?? "")?.[1]
      ?.trim()
      .split(/\s+/) ?? []
  );
}
