/** TypeScript as Node and its runners take it. Types are not checked. */

import { createRequire } from "node:module";
import { dirname, isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { TransformFailure, TransformOptions } from "esbuild";
import type { TsConfigResult } from "get-tsconfig";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { isFile } from "../../../files.ts";
import type { NodeCommand } from "../../../services/command.ts";
import { guestPath, hostPath } from "../../files/host-paths.ts";
import { internalModule } from "../internals.ts";
import { pathToFileURL } from "../paths.ts";
import { cached } from "./cache.ts";

/**
 * What Node itself does with a TypeScript file: it removes the types, or does nothing.
 * With a replacement, which a real Node never loads, the simulator is "lenient" and compiles the file.
 */
export type Stripping = "strip" | "off" | "lenient";

/** Without a runner, no tsconfig.json is read. */
export type Dialect = Pick<NodeCommand, "runner" | "tsconfig"> & {
  /** It counts only without a runner. Undefined for the files that Node never loads, such as those of clients. */
  readonly stripping?: Stripping;
  /** The path of the file in an image, and the `type` of its package there. */
  readonly inImage?: { readonly path: string; readonly type: string };
};

type CompilerOptions = NonNullable<TsConfigResult["config"]["compilerOptions"]>;

/** What is used of the package `typescript`. */
interface Tsc {
  transpileModule?(source: string, options: object): { readonly outputText: string };
}

/** Few programs need these packages. */
const load = createRequire(import.meta.url);
const tsconfigs = new Map<string, string>();

export function isTypeScript(file: string): boolean {
  return /\.([cm]?ts|[jt]sx)$/.test(file);
}

/** What a Node with these flags does. */
export function strippingOf(flags: NodeCommand["flags"]): Stripping {
  return flags.findLast(([name]) => name.endsWith("strip-types"))?.[0].startsWith("no-") ? "off" : "strip";
}

/** Whether Node's own rules for TypeScript hold: each import stays, and names its file exactly. */
export function isNative({ runner, stripping = "lenient" }: Dialect): boolean {
  return runner === undefined && stripping !== "lenient";
}

/** Whether the imports of `parent` are found as a runner finds them. */
export function prefersTypeScript(parent: string, dialect: Dialect): boolean {
  return isTypeScript(parent) && !isNative(dialect);
}

/** JavaScript, with an inline source map if positions have changed. Without `format`, imports stay. Throws SyntaxError. */
export function transpile(file: string, source: string, dialect: Dialect, format?: "cjs"): string {
  if (!isNative(dialect)) {
    const loadsAll = dialect.runner === undefined && dialect.stripping !== undefined;
    return compiled(file, source, dialect, loadsAll ? { importsNotUsedAsValues: "preserve" } : {}, format);
  }
  return dialect.stripping === "off" || file.endsWith("x") ? source : stripped(file, source);
}

/** By Node's own code, which puts blanks in the place of types. */
function stripped(file: string, source: string): string {
  const { stripTypeScriptModuleTypes: strip } = internalModule<{
    stripTypeScriptModuleTypes(source: string, file: string): string;
  }>("internal/modules/typescript");
  try {
    return cached(["strip", file, source], () => strip(source, file).replace(/\n\n\/\/# sourceURL=.*$/, ""));
  } catch (error) {
    const { message, stack, code } = Object(error);
    const line = /^.*(:\d+)\n/.exec(String(stack))?.[1] ?? "";
    const remedy =
      code === "ERR_INVALID_TYPESCRIPT_SYNTAX"
        ? ""
        : "; start the program with tsx, or compile it beforehand";
    throw Object.assign(new SyntaxError(`${file}${line}: ${message}${remedy}`), { code });
  }
}

/** By esbuild or the project's compiler. `defaults` are the compiler's options if there is no tsconfig.json. */
function compiled(
  file: string,
  source: string,
  dialect: Dialect,
  defaults: CompilerOptions,
  format?: "cjs",
): string {
  const config = tsconfigOf(file, dialect)?.config;
  const compilerOptions = config?.compilerOptions ?? defaults;
  const needsTsc = (): boolean =>
    compilerOptions.emitDecoratorMetadata === true ||
    (format === "cjs" && config !== undefined && importsExports(file, source, config));
  if (dialect.runner === "ts-node" && needsTsc()) {
    const own = { ...compilerOptions, module: format === "cjs" ? "commonjs" : "esnext" };
    return cached(["tsc", tscVersion(file), file, JSON.stringify(own), source], () =>
      withTsc(file, source, own),
    );
  }
  const filename = dialect.inImage?.path ?? file;
  const meta = { url: pathToFileURL(filename).href, filename, dirname: dirname(filename) };
  const define = Object.entries(meta).map(([name, value]) => [`import.meta.${name}`, JSON.stringify(value)]);
  const options: TransformOptions = {
    loader: file.endsWith("x") ? "tsx" : "ts",
    target: `node${process.versions.node}`,
    sourcefile: file,
    sourcemap: "inline",
    sourcesContent: false,
    tsconfigRaw: JSON.stringify({ compilerOptions }),
    ...(format && { format, define: Object.fromEntries(define) }),
  };
  const { transformSync, version } = load("esbuild") as typeof import("esbuild");
  try {
    return cached(
      ["esbuild", version, JSON.stringify(options), source],
      () => transformSync(source, options).code,
    );
  } catch (error) {
    const [first] = (error as Partial<TransformFailure>).errors ?? [];
    if (first !== undefined) throw new SyntaxError(`${file}:${first.location?.line}: ${first.text}`);
    if (!String(error).includes("@esbuild/")) throw error;
    throw new UsageError(
      `${file} is TypeScript, which needs the package esbuild; install it: npm install esbuild@${version}`,
    );
  }
}

/** Without esModuleInterop, `import * as f` is what the module exports, which may be a function. esbuild always wraps it. */
function importsExports(file: string, source: string, config: TsConfigResult["config"]): boolean {
  const { esModuleInterop, module } = {
    ...config.compilerOptions,
    ...Object(config)["ts-node"]?.compilerOptions,
  };
  const hasInterop = esModuleInterop ?? /^(node|preserve)/i.test(module ?? "");
  return !hasInterop && /\bimport\s*\*\s*as\b/.test(source) && /^[2-5]\./.test(tscVersion(file));
}

function tscVersion(file: string): string {
  return unlessThrown(() => String(createRequire(hostPath(file))("typescript/package.json").version), "");
}

/** esbuild cannot emit the types of decorated members, by which NestJS injects dependencies. */
function withTsc(fileName: string, source: string, options: object): string {
  let tsc: Tsc = {};
  try {
    tsc = createRequire(hostPath(fileName))("typescript");
  } catch {}
  if (tsc.transpileModule === undefined)
    throw new UsageError(
      `${fileName}: emitDecoratorMetadata needs the package typescript 5 in the program's project; install it, or compile the program beforehand`,
    );
  const maps = { sourceMap: false, inlineSourceMap: true, declaration: false, outDir: undefined };
  const compilerOptions = { ...options, ...maps, moduleResolution: undefined };
  return tsc.transpileModule(source, { fileName, compilerOptions }).outputText;
}

function tsconfigOf(file: string, { runner, tsconfig }: Dialect): TsConfigResult | undefined {
  if (runner === undefined || guestPath(file).includes("/node_modules/")) return undefined;
  const { getTsconfig, parseTsconfig } = load("get-tsconfig") as typeof import("get-tsconfig");
  try {
    if (tsconfig === undefined)
      return getTsconfig(hostPath(dirname(file)), "tsconfig.json", tsconfigs) ?? undefined;
    return { path: hostPath(tsconfig), config: parseTsconfig(hostPath(tsconfig), tsconfigs) };
  } catch (error) {
    throw new UsageError(`the tsconfig.json of ${file} cannot be read: ${Object(error).message}`);
  }
}

/** The file that a runner finds and Node would not: "./a.js" may mean a.ts, and endings and `paths` are filled in. */
export function resolveAsRunner(specifier: string, parent: string, dialect: Dialect): string | undefined {
  return fileAt(basesOf(specifier, parent, dialect));
}

/** The same within a package. Node's `error` names the file that `exports`, `imports` or `main` lead to. */
export function resolveInPackage(specifier: string, parent: string, error: unknown): string | undefined {
  const { code, message } = Object(error);
  if (!/(MODULE_NOT_FOUND|DIR_IMPORT)$/.test(code) || /^[./]/.test(specifier)) return undefined;
  const named = /^(?:Cannot find \w+|Directory import) '((?:\/|\w:\\)[^']+)'/.exec(message)?.slice(1) ?? [];
  const folders = createRequire(parent).resolve.paths(specifier) ?? [];
  return fileAt([...named, ...folders.map((folder) => resolve(folder, specifier))]);
}

function fileAt(bases: readonly string[]): string | undefined {
  return bases.flatMap(runnerCandidates).find(isFile);
}

/** The files that a path may mean to a runner, in its order. */
export function runnerCandidates(base: string): string[] {
  return [
    base.replace(/\.([cm]?)js(x?)$/, ".$1ts$2"),
    base,
    base.replace(/\.js$/, ".tsx"),
    ...["", "/index"].flatMap((name) =>
      [".ts", ".tsx", ".js", ".json"].map((ending) => base + name + ending),
    ),
  ];
}

function basesOf(specifier: string, parent: string, dialect: Dialect): string[] {
  if (specifier.startsWith("file:")) return [fileURLToPath(specifier)];
  if (/^\.\.?(\/|$)/.test(specifier) || isAbsolute(specifier)) return [resolve(dirname(parent), specifier)];
  const tsconfig = tsconfigOf(parent, dialect);
  const { createPathsMatcher } = load("get-tsconfig") as typeof import("get-tsconfig");
  return (tsconfig && createPathsMatcher(tsconfig)?.(specifier)) ?? [];
}
