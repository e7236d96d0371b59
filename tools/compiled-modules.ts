/**
 * Lets Node load the product's modules from dist/ in tests. Vitest would transform each module, and would turn each use
 * of an import into a call, which makes simulations much slower.
 */
import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import type { ViteUserConfig } from "vitest/config";
import { slashed } from "../cluster/files.ts";
import { CHUNKED_PROGRAMS, STANDALONE_PROGRAMS } from "../cluster/installation.ts";
import { staleness } from "../src/store/stale-build.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
/** The build replaces these modules with bundles, which have their own copies of classes. */
const BUNDLED: readonly string[] = [...CHUNKED_PROGRAMS, ...STANDALONE_PROGRAMS];
/** Only the build of the benches compiles these files, so their copies may be out of date. */
const SCAFFOLDING = /^(bench|examples|tests|tools)\/|\/(testing|testdata)\//;

/** Matches the files that Vitest must leave to Node. */
export const COMPILED = /\/dist\/.*\.js$/;

/** The compiled module that stands for an import, if there is one. */
function compiledFile(source: string, importer: string | undefined): string | undefined {
  if (importer === undefined || !/^\.\.?\/.*\.ts$/.test(source)) return undefined;
  const module = slashed(relative(ROOT, join(dirname(importer), source))).slice(0, -".ts".length);
  if (BUNDLED.includes(module) || SCAFFOLDING.test(module)) return undefined;
  const file = join(ROOT, "dist", `${module}.js`);
  return existsSync(file) ? slashed(file) : undefined;
}

/** There is no plugin in watch mode or if the build is out of date, so that tests never pass on old code. */
export function compiledModules(): NonNullable<ViteUserConfig["plugins"]> {
  const runsOnce = process.argv.includes("run") && !process.argv.includes("--watch");
  if (!runsOnce || staleness(ROOT) !== undefined) return [];
  return [{ name: "compiled-modules", enforce: "pre", resolveId: compiledFile }];
}
