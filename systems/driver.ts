/**
 * A library that only some users install: found without being loaded, and loaded on first use. The package accepts any
 * version as a peer, so that it never blocks an install; the version is checked here.
 */
import { readFileSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { resolve } from "import-meta-resolve";
import { UsageError } from "../core/usage-error.ts";

/** An optional npm package, as {@link optionalDriver} returns it. */
export interface Driver<Module> {
  /**
   * Throws UsageError, with the command that installs the package, if it is missing or too old. Call it in the system's
   * `check`.
   */
  check(): void;
  load(): Promise<Module>;
}

/**
 * Makes a loader for the npm package `name`, which is imported at the first call of `load()`. The loader looks for the
 * package first from where Faultline is installed, and then from the working directory. If the package is missing, or
 * older than the version `oldest`, the loader fails with a UsageError that recommends `npm install NAME@VERSION`.
 * `version` is the version range in that command.
 *
 * @example
 * const pg = optionalDriver<typeof import("pg")>("pg", "8", "8.11");
 * const { Client } = await pg.load();
 */
export function optionalDriver<Module>(name: string, version?: string, oldest?: string): Driver<Module> {
  const wanted = version === undefined ? name : `${name}@${version}`;
  let loaded: Promise<Module> | undefined;
  const locate = (): string => {
    const url = entryPoint(name);
    if (url === undefined)
      throw new UsageError(`the driver ${name} is not installed; run npm install ${wanted}`);
    if (oldest !== undefined) requireVersion(name, installedVersion(name), oldest, wanted);
    return url;
  };
  return {
    check: () => void locate(),
    async load() {
      loaded ??= import(locate()) as Promise<Module>;
      return loaded;
    },
  };
}

/** Throws UsageError, which advises to install `wanted`, if `found` is older than `oldest`. An unknown version passes. */
export function requireVersion(
  name: string,
  found: string | undefined,
  oldest: string,
  wanted: string,
): void {
  if (found !== undefined && found.localeCompare(oldest, "en", { numeric: true }) < 0)
    throw new UsageError(
      `${name} ${found} is installed, but Faultline needs ${oldest} or newer; run npm install ${wanted}`,
    );
}

/** The URL of a package's main file; undefined if it is missing. */
export function entryPoint(name: string): string | undefined {
  return located((from) => resolve(name, from));
}

/** Undefined if the package is missing. */
export function installedVersion(name: string): string | undefined {
  const file = located((from) => findPackageJSON(name, from));
  return file && JSON.parse(readFileSync(file, "utf8")).version;
}

/** Searches from Faultline's installation, and then from the working directory. */
function located(find: (from: string) => string | undefined): string | undefined {
  for (const from of [import.meta.url, pathToFileURL(join(process.cwd(), "package.json")).href]) {
    try {
      return find(from);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw error;
    }
  }
  return undefined;
}
