/** What builds and earlier installations have left in the node_modules of a checkout. */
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
