/** What builds and earlier installations have left in a checkout. */
import fs from "node:fs";
import { join } from "node:path";
import { isVirtualEnvironment } from "./python.ts";

const MODULES = "node_modules";
/** The hidden files and folders that the package managers themselves keep in node_modules. */
const OF_MANAGER = /^\.(bin|bun|store|modules\.yaml|package-(lock|map)\.json|pnpm.*|yarn-.*)$/;

/** The folders that have a node_modules, relative to `top`. */
export function modulesIn(top: string, folder = "."): string[] {
  return fs.readdirSync(join(top, folder), { withFileTypes: true }).flatMap((entry) => {
    if (entry.name === MODULES) return folder;
    const path = join(folder, entry.name);
    const isEntered = entry.isDirectory() && entry.name !== ".git" && !isVirtualEnvironment(join(top, path));
    return isEntered ? modulesIn(top, path) : [];
  });
}

/** Removes all but the packages. With its old state in `.cache` or `.tmp`, a build would take its outputs for present. */
export function removeCaches(modules: string): void {
  for (const entry of fs.readdirSync(modules, { withFileTypes: true }))
    if ((entry.name.startsWith(".") || entry.isFile()) && !OF_MANAGER.test(entry.name))
      fs.rmSync(join(modules, entry.name), { recursive: true });
}

/**
 * Empties the files in which TypeScript notes what it has built. Such a file may be committed or untracked while Git
 * ignores the outputs, and the compiler then writes none. Each file stays, since it may be mounted over the user's.
 */
export function forgetBuilds(folder: string): void {
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isFile() && entry.name.endsWith(".tsbuildinfo")) fs.truncateSync(path);
    else if (entry.isDirectory() && ![".git", MODULES].includes(entry.name)) forgetBuilds(path);
  }
}
