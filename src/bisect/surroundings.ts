/** What a commit needs of the user's machine: the path of the working tree, and files of variables that Git does not track. */
import fs, { copyFileSync, existsSync, lstatSync, mkdirSync, realpathSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { isInside, plainTextOf, statsOf, targetOf, textOf } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { parseSettings } from "../settings/text.ts";
import { isVirtualEnvironment } from "./python.ts";
import type { Relocation } from "./relocation.ts";
import type { Repository } from "./repository.ts";
import { Untestable } from "./scratch.ts";

/** A lock file pins such a package by its path and its hash. */
const ARCHIVE = /\.tgz$/;
const DOCKERFILE = /(Docker|Container)file[^/]*$/i;

/** Whether the path of the working tree is so short, as /app is, that a text may mean a route or a container's folder by it. */
export function isCommonPath(top: string): boolean {
  return dirname(top) === dirname(dirname(top));
}

/**
 * Gives the checkout's path to the links and texts of a checkout that lead into the working tree. If that path may also
 * mean a place in a container, only Faultline's `own` files get it. Throws Untestable if another file is then in doubt.
 */
export function redirectPaths(relocation: Relocation, own: readonly string[]): void {
  const { source, target } = relocation;
  // A link may lead to the working tree under another name, as the shell's own path does.
  const names = [source, process.env.PWD ?? ""].flatMap((path) =>
    upwards(path).filter((each) => relocation.path(resolve(each)) === target),
  );
  const texts = new Map<string, string>();
  for (const file of filesIn(target)) {
    const name = relative(target, file);
    const link = targetOf(file);
    if (link !== undefined) redirectLink(relocation, name, link);
    else {
      const text = plainTextOf(file) ?? "";
      if (own.includes(name) || names.some((path) => text.includes(`/${basename(path)}`)))
        texts.set(name, text);
    }
  }
  const isInImage = [...texts].some(
    ([name, text]) => DOCKERFILE.test(name) && relocation.text(text) !== text,
  );
  const isAmbiguous = isCommonPath(source) || isInImage;
  for (const [name, text] of texts) {
    if (DOCKERFILE.test(name) || name.endsWith(".md")) continue;
    const isInDoubt = isAmbiguous && !own.includes(name);
    // A route may begin like a path, but names no file. After a colon comes the container's side of a mount.
    const redirected = relocation.text(
      text,
      (path, moved, before) =>
        (existsSync(path) || existsSync(moved)) &&
        !ARCHIVE.test(path) &&
        !(isAmbiguous && before === ":") &&
        !(isInDoubt && moved === target),
    );
    if (redirected === text) continue;
    if (isInDoubt)
      throw new Untestable(
        `its file ${name} names a path in ${source}, which may mean your working tree or a folder of a container`,
        "Make that path relative, or run this command in a clone that has another path",
      );
    fs.writeFileSync(join(target, name), redirected);
  }
}

/** A relative link that leaves the repository keeps its end, unless it leads back. */
function redirectLink(relocation: Relocation, name: string, link: string): void {
  const file = join(relocation.target, name);
  if (isInside(relocation.target, resolve(dirname(file), link))) return;
  const end = resolve(relocation.source, dirname(name), link);
  fs.rmSync(file);
  fs.symlinkSync(relocation.path(end) ?? end, file);
}

function filesIn(folder: string): string[] {
  return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return path;
    return [".git", "node_modules"].includes(entry.name) || isVirtualEnvironment(path) ? [] : filesIn(path);
  });
}

/** Copies the untracked `.env` of the project's `folder`, and those that a Compose file reads. Returns a warning for each. */
export function copyVariables(source: Repository, commit: string, target: string, folder: string): string[] {
  const named = source
    .filesWith("services", commit)
    .filter((file) => /\.ya?ml$/.test(file))
    .flatMap((file) => variableFilesOf(join(target, file)).map((name) => join(dirname(file), name)));
  return [...new Set([join(folder, ".env"), ...named])].flatMap((name) => {
    const [from, to] = [join(source.top, name), join(target, name)];
    if (!isInside(target, to) || !statsOf(from)?.isFile() || source.tracks(name)) return [];
    if (lstatSync(to, { throwIfNoEntry: false }) !== undefined) return [];
    mkdirSync(dirname(to), { recursive: true });
    if (!isInside(target, realpathSync(dirname(to)))) return [];
    copyFileSync(from, to);
    return `${name} is not in Git, so each commit gets today's`;
  });
}

function variableFilesOf(compose: string): string[] {
  const { services } = Object(unlessThrown(() => parseSettings(textOf(compose) ?? "", compose)));
  return Object.values(Object(services))
    .flatMap((service) => [".env", Object(service).env_file].flat())
    .map((entry) => entry?.path ?? entry)
    .filter((name) => typeof name === "string");
}
