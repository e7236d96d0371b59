/** Finds the files of modules and compiles each once, for all incarnations and runs of this thread. Paths are a guest's. */

import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { createRequire, isBuiltin } from "node:module";
import { dirname, extname, join } from "node:path/posix";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Script } from "node:vm";
import type { Block } from "../../../../core/cluster/coverage.ts";
import type { Plan } from "../../../../core/plan.ts";
import { noteGuestCode } from "../../../../core/runtime/heap.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { used } from "../../../used-files.ts";
import { guestPath, hostPath } from "../../files/host-paths.ts";
import { debugging } from "../debugger.ts";
import { nodeError } from "../internals.ts";
import { GUEST_PATHS } from "../paths.ts";
import { asTester } from "../watchdog.ts";
import type { Counters } from "./counters.ts";
import { debuggable, withImports } from "./debuggable.ts";
import { Edited } from "./edited.ts";
import { resolveImport } from "./imports.ts";
import { COUNTS, FIRST, type Instrumented, instrument, isUsers } from "./instrument.ts";
import { IMPORT, type RewrittenModule, rewriteModule, rewriteScript } from "./rewrite.ts";
import { noteEdits, noteSourceMap } from "./source-maps.ts";
import {
  type Dialect,
  isTypeScript,
  prefersTypeScript,
  resolveAsRunner,
  resolveInPackage,
  transpile,
} from "./typescript.ts";

interface Code {
  readonly script: Script;
  /** Of the user's own code. Its script gives a function that takes the counters, and returns what others give. */
  readonly blocks: readonly Block[] | undefined;
}
export type CompiledModule = { readonly format: "module" } & Code & Omit<RewrittenModule, "code" | "body">;
/** The script of CommonJS gives the function of Node's module wrapper, with `import()` as one more parameter. */
export type Compiled = ({ readonly format: "commonjs" } & Code) | CompiledModule;

/** By file. The version tells whether it has changed. */
const texts = new Map<string, { readonly version: string; readonly text: string }>();
/** By file, and dialect if that matters. A hook may give a file a second text. */
const compiled = new Map<string, readonly { readonly text: string; readonly module: Compiled }[]>();
const resolved = new Map<string, string>();
const packageTypes = new Map<string, string | undefined>();
export const PLAIN: Dialect = { runner: undefined, tsconfig: undefined };

/** The sources of one run. */
export class Sources {
  /** The packages and files whose native addons may be loaded. */
  readonly addons: readonly string[];
  /** Undefined for the modules of clients, whose coverage says nothing. */
  readonly counters: Counters | undefined;
  /** Specifiers by the specifiers that they replace. */
  readonly #replacements: ReadonlyMap<string, string>;
  /** Files that have been looked at in this run. */
  readonly #fresh = new Map<string, string>();

  constructor({ modules = {}, addons = [] }: Pick<Plan, "modules" | "addons">, counters?: Counters) {
    this.counters = counters;
    this.addons = addons;
    this.#replacements = new Map(
      Object.entries(modules).map(([name, by]) => [name.replace(/^node:/, ""), by]),
    );
  }

  /** The file that replaces a module, looked for beside the main file and in the working directory. Throws UsageError. */
  replacement(specifier: string, main: string): string | undefined {
    const by = this.#replacements.get(specifier.replace(/^node:/, ""));
    if (by === undefined) return undefined;
    for (const parent of [main, guestPath(`${process.cwd()}/plan`)])
      for (const how of ["require", "import"] as const) {
        try {
          return this.resolve(by, parent, how);
        } catch {}
      }
    throw new UsageError(
      `modules.${specifier}: cannot find ${by}, neither from ${dirname(main)} nor from the working directory`,
    );
  }

  /** An absolute path, or "node:" and a name. Throws as Node does. */
  resolve(specifier: string, parent: string, how: "require" | "import", dialect = PLAIN): string {
    if (isBuiltin(specifier)) return specifier.startsWith("node:") ? specifier : `node:${specifier}`;
    const isTyped = isTypeScript(parent);
    const key = `${how}\0${dirname(parent)}\0${specifier}\0${isTyped}${keyOf(dialect)}`;
    let file = resolved.get(key);
    if (file === undefined) {
      file = asTester(() => findOnHost(specifier, parent, how, dialect));
      resolved.set(key, file);
    }
    return file;
  }

  /** A file of this machine. */
  read(file: string): string {
    let text = this.#fresh.get(file);
    if (text === undefined) {
      const { mtimeMs, size } = statSync(used(hostPath(file)));
      const version = `${mtimeMs} ${size}`;
      const known = texts.get(file);
      text =
        known?.version === version ? known.text : readFileSync(hostPath(file), "utf8").replace(/^\uFEFF/, "");
      texts.set(file, { version, text });
      this.#fresh.set(file, text);
    }
    return text;
  }

  /** Throws SyntaxError or UsageError. */
  compile(file: string, text: string, dialect: Dialect): Compiled {
    const isPlain = this.counters === undefined && isUsers(file);
    const key = `${isPlain ? "plain " : ""}${file}${isTypeScript(file) ? keyOf(dialect) : ""}${JSON.stringify(dialect.inImage) ?? ""}`;
    const known = compiled.get(key) ?? [];
    let module = known.find((each) => each.text === text)?.module;
    if (module === undefined) {
      module = asTester(() => compile(file, text.replace(/^#!/, "//"), dialect, isPlain));
      compiled.set(key, [{ text, module }, ...known.slice(0, 1)]);
    }
    return module;
  }
}

function keyOf({ runner, tsconfig, stripping }: Dialect): string {
  return runner === undefined ? `\0${stripping}` : `\0${runner}\0${tsconfig}`;
}

function findOnHost(specifier: string, parent: string, how: "require" | "import", dialect: Dialect): string {
  const isUrl = how === "import" && specifier.startsWith("file:");
  const named = isUrl ? GUEST_PATHS.fileURLToPath(specifier) : guestPath(specifier);
  const path = hostPath(named);
  const asked = path === named ? specifier : how === "import" ? pathToFileURL(path).href : path;
  return guestPath(find(asked, hostPath(parent), how, dialect));
}

/** TypeScript prefers TypeScript; other files of a runner's program fall back on it. */
function find(specifier: string, parent: string, how: "require" | "import", dialect: Dialect): string {
  const typed = prefersTypeScript(parent, dialect) ? resolveAsRunner(specifier, parent, dialect) : undefined;
  if (typed !== undefined) return realpathSync(typed);
  try {
    return how === "require" ? createRequire(parent).resolve(specifier) : imported(specifier, parent);
  } catch (error) {
    const isLenient = dialect.runner !== undefined || prefersTypeScript(parent, dialect);
    const file = isLenient
      ? (resolveAsRunner(specifier, parent, dialect) ?? resolveInPackage(specifier, parent, error))
      : undefined;
    if (file === undefined) throw error;
    return realpathSync(file);
  }
}

function imported(specifier: string, parent: string): string {
  const url = resolveImport(specifier, pathToFileURL(parent).href);
  if (url.startsWith("file:")) return fileURLToPath(url);
  if (isBuiltin(url)) return url;
  throw url.startsWith("node:")
    ? nodeError("ERR_UNKNOWN_BUILTIN_MODULE", url)
    : nodeError("ERR_UNSUPPORTED_ESM_URL_SCHEME", new URL(url), ["file", "data", "node"]);
}

/** A file that `isPlain` gets no counters, and leaves the positions alone that were noted for a guest. */
function compile(file: string, text: string, dialect: Dialect, isPlain: boolean): Compiled {
  const ending = extname(file);
  const byEnding = ending[1] === "m" ? "module" : "commonjs";
  // The source of `node -e` belongs to no package.
  const byPackage = file.endsWith("[eval]")
    ? undefined
    : (dialect.inImage?.type ?? packageType(dirname(file)));
  const type = /^\.[cm][jt]s$/.test(ending) ? byEnding : byPackage;
  const javaScript = (format?: "cjs"): string => {
    const source = isTypeScript(file) ? transpile(file, text, dialect, format) : text;
    if (!isPlain) noteSourceMap(file, source);
    return source;
  };
  const asModule = (): Compiled => {
    const source = javaScript();
    const counted = isPlain ? undefined : instrument(file, source, "module");
    const { code, body, ...rest } = rewriteModule(counted?.edited.text ?? source);
    return { format: "module", ...codeOf(file, code, body, counted, isPlain), ...rest };
  };
  // Runners turn imports into `require`, where Node would go by the syntax.
  const asScript = (): Compiled => {
    const source = javaScript(dialect.runner !== undefined || type === "commonjs" ? "cjs" : undefined);
    const counted = isPlain ? undefined : instrument(file, source, "commonjs");
    const body = rewriteScript(counted?.edited.text ?? source);
    const head = `(function (exports, require, module, __filename, __dirname, ${IMPORT}) {`;
    const wrapper = `${head}\n${body.text}\n})`;
    const isInspected = debugging.active !== undefined && isTypeScript(file);
    const code = isInspected ? withImports(wrapper, transpile(file, text, dialect)) : wrapper;
    return { format: "commonjs", ...codeOf(file, code, body, counted, isPlain) };
  };
  const attempts = type === "module" ? [asModule] : type === "commonjs" ? [asScript] : [asScript, asModule];
  let failure: unknown;
  for (const attempt of attempts) {
    try {
      return attempt();
    } catch (error) {
      if (error instanceof UsageError) throw error;
      failure = error;
    }
  }
  const { message, stack } = Object(failure);
  if (String(message).startsWith(file)) throw failure;
  const line = /^.*:(\d+)\n/.exec(String(stack))?.[1];
  throw new SyntaxError(`${file}${line === undefined ? "" : `:${line}`}: ${message}`);
}

/** `code` has `body` from its second line on. */
function codeOf(
  file: string,
  code: string,
  body: Edited,
  counted: Instrumented | undefined,
  isPlain: boolean,
): Code {
  const whole = counted ? `(${COUNTS}, ${FIRST}) => ${code}` : code;
  const steps = counted ? [counted.edited, body] : [body];
  const blocks = counted?.blocks;
  noteGuestCode(code.length);
  if (debugging.active === undefined) {
    if (!isPlain) noteEdits(file, steps);
    return { script: new Script(whole, { filename: file, lineOffset: -1 }), blocks };
  }
  // Debuggers take a script with an offset for a part of an HTML page.
  const head = whole.slice(0, whole.indexOf("\n"));
  if (!isPlain) noteEdits(file, [...steps, new Edited(body.text, [[0, 0, head]])]);
  const flat = whole.replace("\n", "");
  const own = counted && debuggable(file, flat, head.length);
  if (own === undefined) return { script: new Script(flat, { filename: file }), blocks };
  debugging.active.compiled(own);
  const script = new Script(`${flat}\n//# sourceMappingURL=${own.sourceMapUrl}`, { filename: file });
  // Chrome ignores a script that it first sees in a realm, as an extension's. This only makes a function.
  script.runInThisContext();
  return { script, blocks };
}

function packageType(directory: string): string | undefined {
  if (!packageTypes.has(directory)) {
    const manifest = hostPath(join(directory, "package.json"));
    const isLast = directory === dirname(directory) || directory.endsWith("/node_modules");
    if (existsSync(manifest)) packageTypes.set(directory, JSON.parse(readFileSync(manifest, "utf8")).type);
    else packageTypes.set(directory, isLast ? undefined : packageType(dirname(directory)));
  }
  return packageTypes.get(directory);
}
