/** Node's cache of compiled modules. */
import module from "node:module";
import { join } from "node:path";
import { unlessThrown } from "../core/attempt.ts";
import { cacheDirectory } from "./cache-directory.ts";

/**
 * Caches the modules that this thread loads from now on. The cache holds executable code, so it lies in the user's
 * own directory and not in Node's default one, which all users share. Each thread calls this function itself, because
 * the variable NODE_COMPILE_CACHE would also reach the programs under test.
 */
export function enableCompileCache(): void {
  if (process.env.NODE_DISABLE_COMPILE_CACHE) return;
  const directory = unlessThrown(cacheDirectory);
  if (directory !== undefined) module.enableCompileCache(join(directory, "node-compile-cache"));
}
