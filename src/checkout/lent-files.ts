/** The few files that every commit gets from the working tree, although Git does not track them. */
import { copyFileSync, lstatSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { isFile, textOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { parseSettings } from "../settings/text.ts";
import type { Repository } from "./repository.ts";
import { isReachable } from "./uncommitted.ts";

/** Copies those of the files that are untracked, and that the checkout lacks. Returns their names. */
export function lend(source: Repository, checkout: string, names: readonly string[]): string[] {
  return [...new Set(names)].filter((name) => {
    const [from, to] = [join(source.top, name), join(checkout, name)];
    if (!isReachable(checkout, to) || !isFile(from) || source.tracks(name)) return false;
    if (lstatSync(to, { throwIfNoEntry: false }) !== undefined) return false;
    mkdirSync(dirname(to), { recursive: true });
    copyFileSync(from, to);
    return true;
  });
}

/** The `.env` of the project's `folder`, and the files of variables that a Compose file of the commit reads. */
export function variableFiles(
  source: Repository,
  commit: string,
  checkout: string,
  folder: string,
): string[] {
  const named = source
    .filesWith("services", commit)
    .filter((file) => /\.ya?ml$/.test(file))
    .flatMap((file) => variableFilesOf(join(checkout, file)).map((name) => join(dirname(file), name)));
  return [join(folder, ".env"), ...named];
}

function variableFilesOf(compose: string): string[] {
  const { services } = Object(unlessThrown(() => parseSettings(textOf(compose) ?? "", compose)));
  return Object.values(Object(services))
    .flatMap((service) => [".env", Object(service).env_file].flat())
    .map((entry) => entry?.path ?? entry)
    .filter((name) => typeof name === "string");
}
