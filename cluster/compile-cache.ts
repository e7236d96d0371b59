/** Node's cache of compiled modules, which exists from Node 22.8 on. */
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
  const enable: ((directory: string) => unknown) | undefined = Reflect.get(module, "enableCompileCache");
  if (enable === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return;
  const directory = unlessThrown(cacheDirectory);
  if (directory !== undefined) enable(join(directory, "node-compile-cache"));
}
