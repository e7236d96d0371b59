/** Makes a project installable from its repository alone. Faultline is on no registry, so the project carries a copy. */

import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { isAbsolute, join, normalize } from "node:path";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { z } from "zod";
import { textOf } from "../../cluster/files.ts";
import { built } from "../../cluster/installation.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { UsageError } from "../../core/usage-error.ts";
import { packageManager } from "./package-manager.ts";

const PACKAGE = fileURLToPath(new URL("../", built));
const COPIES = ".faultline";
const MANIFEST = "package.json";
const LOCK = "package-lock.json";
const LOCK_TIMEOUT_MS = 120_000;
/** An alias of a package that the user has published. A plain version would name whatever a registry calls `faultline`. */
const IN_REGISTRY = /^npm:(?!faultline(@|$))/;
/** What a clone has in the folders of the package, but the package does not. So does what dist/.npmignore excludes. */
const UNPACKED = /\/node_modules$|^examples.*\/store$|^dist\/\.npmignore$/;

const ranges = z.record(z.string(), z.string()).optional();
const SECTIONS = ["dependencies", "devDependencies", "optionalDependencies"] as const;
const manifestSchema = z.looseObject({
  dependencies: ranges,
  devDependencies: ranges,
  optionalDependencies: ranges,
});
const lockSchema = z.looseObject({
  packages: z.record(z.string(), z.looseObject({ resolved: z.string().optional() })).optional(),
});

interface JsonFile<Value> {
  readonly value: Value;
  /** Writes `value` back, in the file's own order and indentation. */
  save(): void;
}

function openJson<Value>(path: string, schema: z.ZodType<Value>): JsonFile<Value> {
  try {
    const text = existsSync(path) ? readFileSync(path, "utf8").trim() : '{ "private": true }';
    const value: Value = JSON.parse(text);
    const [issue] = schema.safeParse(value).error?.issues ?? [];
    if (issue !== undefined) throw new Error([...issue.path, issue.message].join(": "));
    const indent = /^[ \t]+/m.exec(text)?.[0] ?? 2;
    return { value, save: () => writeFileSync(path, `${JSON.stringify(value, null, indent)}\n`) };
  } catch (error) {
    const reason = (error as Error).message.replace(/[\s\p{Cc}]+/gu, " ");
    throw new UsageError(`${path} cannot be read (${reason}); correct it, and run init again`);
  }
}

function declaredIn(manifest: z.infer<typeof manifestSchema>): Readonly<Record<string, string>> {
  return Object.assign({}, ...SECTIONS.map((section) => manifest[section]));
}

/** Returns where the package.json in the working directory takes Faultline from. Throws UsageError. */
export function declaredFaultline(): string | undefined {
  return declaredIn(openJson(MANIFEST, manifestSchema).value).faultline;
}

/** The command that installs the project's copy of Faultline without naming it in package.json, if it has one. */
export function installationOfCopy(paths: readonly string[]): string | undefined {
  const tarball = paths.find((path) => path.endsWith(".tgz"));
  // npm must not rearrange the packages of another manager.
  return tarball && `npm install ${packageManager().name === "npm" ? "--no-save" : "--global"} ./${tarball}`;
}

/** Whether another machine can install this: a package of the user's own, or a tarball that git keeps. */
function isPortable(specifier: string): boolean {
  if (IN_REGISTRY.test(specifier)) return true;
  const path = normalize(specifier.replace(/^file:/, ""));
  if (!path.endsWith(".tgz") || isAbsolute(path) || path.startsWith("..")) return false;
  return existsSync(path) && spawnSync("git", ["check-ignore", "--", path]).status !== 0;
}

/**
 * Packs this installation. `npm pack` would try to build it, which an installed package cannot do. The thousands of
 * small files are read synchronously, since a stream for each one would take most of the time of `init`.
 */
async function pack(files: readonly string[], tarball: string): Promise<void> {
  const [{ default: tar }, { default: ignore }] = await Promise.all([import("tar-stream"), import("ignore")]);
  // An installed package has neither these rules nor the files that they exclude.
  const rules = ignore().add(textOf(join(PACKAGE, "dist/.npmignore")) ?? "");
  const archive = tar.pack();
  const paths = [MANIFEST, ...files.filter((file) => existsSync(join(PACKAGE, file)))];
  for (const path of paths) {
    if (UNPACKED.test(path) || (path.startsWith("dist/") && rules.ignores(path.slice("dist/".length))))
      continue;
    const file = join(PACKAGE, path);
    const stats = lstatSync(file);
    const header = { name: `package/${path}`, mode: (stats.mode & 0o755) | 0o644, mtime: stats.mtime };
    if (stats.isDirectory()) paths.push(...readdirSync(file).map((name) => `${path}/${name}`));
    else if (stats.isFile()) archive.entry(header, readFileSync(file));
  }
  archive.finalize();
  writeFileSync(tarball, gzipSync(await buffer(archive)));
}

/**
 * Declares Faultline and these packages, at the versions that Faultline is tested with, in the working directory.
 * Uses no network. Returns the paths that it wrote. Throws UsageError. If `isUndeclared`, the project gets only the
 * copy: `npm ci` in a Dockerfile would fail over a tarball that the image does not have.
 */
export async function declareDependencies(
  packages: readonly string[],
  isUndeclared = false,
): Promise<readonly string[]> {
  const own: { version: string; files: string[] } & z.infer<typeof manifestSchema> = JSON.parse(
    readFileSync(join(PACKAGE, MANIFEST), "utf8"),
  );
  const manifest = openJson(MANIFEST, manifestSchema);
  const lock = openJson(LOCK, lockSchema);
  const declared = declaredIn(manifest.value);
  const written = new Set<string>();
  const declare = (name: string, specifier: string): void => {
    const naming = SECTIONS.filter((section) => manifest.value[section]?.[name] !== undefined);
    for (const section of naming.length > 0 ? naming : (["devDependencies"] as const))
      manifest.value[section] = { ...manifest.value[section], [name]: specifier };
    written.add(MANIFEST);
  };

  for (const name of packages)
    if (!(name in declared)) declare(name, `^${own.dependencies?.[name] ?? own.devDependencies?.[name]}`);
  if (isUndeclared ? !IN_REGISTRY.test(declared.faultline ?? "") : !isPortable(declared.faultline ?? "")) {
    const tarball = `${COPIES}/faultline-${own.version}.tgz`;
    mkdirSync(COPIES, { recursive: true });
    // Many projects ignore all tarballs.
    writeFileSync(`${COPIES}/.gitignore`, "!*.tgz\n");
    await asTask("packing a copy of Faultline for the project", () => pack(own.files, tarball));
    if (!isUndeclared) declare("faultline", `file:${tarball}`);
    else if (declared.faultline !== undefined) {
      for (const each of [manifest.value, lock.value.packages?.[""]])
        for (const section of SECTIONS) delete Object(each?.[section]).faultline;
      written.add(MANIFEST);
    }
    written.add(tarball);

    // npm would look for the former source, which only this machine has.
    const locked = lock.value.packages ?? {};
    const source = locked["node_modules/faultline"]?.resolved;
    if (source !== undefined) {
      for (const path of Object.keys(locked))
        if (path === "node_modules/faultline" || `${path}/`.startsWith(`${source}/`)) delete locked[path];
      lock.save();
      written.add(LOCK);
    }
  }
  if (written.has(MANIFEST)) manifest.save();
  return [...written];
}

/** Has npm adapt its lock file, if there is one, to the paths that were `written`, as `npm ci` requires. False if that fails. */
export function completeLock(written: readonly string[]): boolean {
  if (
    !existsSync(LOCK) ||
    packageManager().name !== "npm" ||
    !(written.includes(MANIFEST) || written.includes(LOCK))
  )
    return true;
  const flags =
    "--package-lock-only --ignore-scripts --prefer-offline --fetch-retries=0 --no-audit --no-fund";
  // On Windows npm is a batch file.
  const options = { shell: process.platform === "win32", stdio: "ignore", timeout: LOCK_TIMEOUT_MS } as const;
  return asTask(
    `updating ${LOCK} with npm`,
    () => spawnSync("npm", ["install", ...flags.split(" ")], options).status === 0,
  );
}
