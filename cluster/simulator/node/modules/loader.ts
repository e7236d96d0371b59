/** `require` and `import` for one incarnation. */

import { isBuiltin } from "node:module";
import { dirname, join, resolve } from "node:path/posix";
import { UsageError } from "../../../../core/usage-error.ts";
import { programWork } from "../../../cpu-time.ts";
import { type Runner, runnerOf } from "../../../services/command.ts";
import type { Method } from "../current.ts";
import { startupCommand } from "../environment.ts";
import { applyFlags } from "../flags.ts";
import { fileSystemOf } from "../fs/system.ts";
import type { Guest } from "../guest.ts";
import { fileURLToPath, GUEST_PATHS } from "../paths.ts";
import { Addons } from "./addons.ts";
import type { ModuleSources } from "./image-sources.ts";
import type { Attributes } from "./imports.ts";
import { type How, Linker } from "./linker.ts";
import { isolatePrototypes, notePrototypes } from "./prototypes.ts";
import { IMPORT } from "./rewrite.ts";
import { mappedStack } from "./source-maps.ts";
import type { Compiled } from "./sources.ts";
import { type Dialect, isNative, isTypeScript, strippingOf } from "./typescript.ts";

/** Stands for the hooks of a runner, which the loader has built in. */
const RUNNER = "node:[runner]";
/** The hooks with which OpenTelemetry and Sentry observe imports. */
const TRACING = /(import-in-the-middle|@opentelemetry\/instrumentation)\/hook/;

export class Loader extends Linker {
  readonly addons: Addons;
  readonly #guest: Guest;
  readonly #sources: ModuleSources;
  readonly #makeBuiltin: (name: string) => unknown;
  readonly #builtins = new Map<string, unknown>();
  /** The files that the plan puts in the place of modules, and what they import. */
  readonly #replacements = new Set<string>();
  readonly #unhooked: readonly unknown[];
  #dialect: Dialect = { runner: undefined, tsconfig: undefined };
  /** Code that may instrument Node's classes has run in this callback. */
  #hasLoaded = false;

  constructor(guest: Guest, sources: ModuleSources, makeBuiltin: (name: string) => unknown) {
    super(guest, GUEST_PATHS);
    this.#guest = guest;
    this.#sources = sources;
    this.#makeBuiltin = makeBuiltin;
    this.addons = new Addons(guest, sources.addons);
    this.#unhooked = [this.Module._load, this.Module.prototype.require];
  }

  /** Runs the program, and calls `loaded` when its main module has come to its end. */
  runMain(loaded: () => void): void {
    const guest = this.#guest;
    const failed = (error: unknown): void => {
      // A file that is missing or malformed is a mistake in the test's setup, not a bug that the test found.
      const isMistake =
        /MODULE_NOT_FOUND$|DIR_IMPORT$|^ERR_(IMPORT_ATTRIBUTE|UNKNOWN_FILE)/.test(Object(error).code) ||
        Object(error).isLoadFailure === true;
      if (error instanceof UsageError) guest.surroundings.scheduler.abort(error);
      else if (isMistake && this.addons.causeOf(error) === undefined)
        guest.cannotStart(
          `cannot be loaded: ${String(Object(error).message).split("\n")[0]}${this.#hint(error)}`,
        );
      guest.uncaught(error);
    };
    try {
      const { main, preloads, flags, runner, tsconfig } = startupCommand(guest);
      applyFlags(guest, flags);
      const origin = join(guest.cwd, "source" in main && main.isModule ? "[eval].mjs" : "[eval]");
      const named = tsconfig ?? guest.process.env.TSX_TSCONFIG_PATH ?? guest.process.env.TS_NODE_PROJECT;
      this.#dialect = { runner, tsconfig: named && resolve(guest.cwd, named), stripping: strippingOf(flags) };
      this.main = "file" in main ? this.#locate(resolve(guest.cwd, main.file), origin, "require") : origin;
      if (runner !== undefined) this.#announce(runner);
      else if (isTypeScript(this.main)) this.mapStacks();
      // Code that `new Function` makes has no module to import from.
      guest.realm.define(IMPORT, this.importFrom(this.main));
      const imports = preloads.filter(({ isModule }) => isModule);
      for (const { specifier, isModule } of preloads)
        if (!isModule) this.Module.createRequire(origin)(specifier);
      if (imports.length === 0 && this.asModule(this.main) === undefined) {
        this.Module._load(this.main, null, true);
        loaded();
        return;
      }
      // An ES module runs within a promise, so its own promises come before its ticks.
      function* run(this: Loader): Generator<unknown, void, void> {
        try {
          yield;
          for (const { specifier } of imports) yield this.request(specifier, origin).evaluate();
          yield this.import(this.main).evaluate();
        } catch (error) {
          failed(error);
        }
        loaded();
      }
      void guest.realm.awaiting(run.call(this));
    } catch (error) {
      loaded();
      failed(error);
    }
  }

  builtin(specifier: string): unknown {
    if (specifier === RUNNER) return { register: () => ({ enabled: () => true, unregister() {} }) };
    if (!isBuiltin(specifier)) return undefined;
    const name = specifier.replace(/^node:/, "");
    if (!this.#builtins.has(name)) {
      this.#builtins.set(name, this.#makeBuiltin(name));
      this.#guest.surroundings.sharedChanges.noteModule(name, this.#builtins.get(name));
      notePrototypes(name, this.#builtins.get(name), this.#guest);
      this.#hasLoaded = true;
    }
    this.#hasLoaded ||=
      !this.#unhooked.includes(this.Module._load) || !this.#unhooked.includes(this.Module.prototype.require);
    return this.#builtins.get(name);
  }

  /** A callback of the guest has ended. */
  settle(): void {
    if (this.#hasLoaded) isolatePrototypes(this.#guest);
    this.#hasLoaded = false;
  }

  /** As `--enable-source-maps`. The stacks of findings are mapped in any case. */
  mapStacks(): void {
    Object.assign(this.#guest.globals.Error, { prepareStackTrace: mappedStack });
    Object.assign(this.#guest.process, { sourceMapsEnabled: true });
  }

  protected during(file: string, body: () => void): void {
    this.addons.during(file, body);
  }

  protected addon(file: string): unknown {
    return this.addons.load(this.#sources.local?.(file) ?? file);
  }

  protected register(specifier: string): void {
    if (TRACING.test(specifier))
      this.#guest.ignore("the hooks of import-in-the-middle", "ES modules were not traced");
    else if (!this.#useRunner(specifier))
      this.#guest.refuse(
        `module.register for ${specifier}`,
        "use hooks of require, or compile the program beforehand",
      );
  }

  #hint(error: unknown): string {
    if (!/MODULE_NOT_FOUND$/.test(Object(error).code)) return "";
    if (this.#guest.image !== undefined)
      return "; install and build the project, and check that the Dockerfile copies it";
    if (this.main === "" && this.#guest.host.project !== undefined)
      return "; build the project, or correct the path";
    return this.main === ""
      ? "; commands run in the node's directory, so give the file's absolute path, as from import.meta.url"
      : "; install it, or replace it (--set modules.NAME=FILE)";
  }

  /** Whether `specifier` names the hooks of a runner. */
  #useRunner(specifier: string): boolean {
    const runner = runnerOf(specifier);
    if (runner === undefined) return false;
    this.#dialect = { ...this.#dialect, runner: this.#dialect.runner ?? runner };
    this.#announce(runner);
    return true;
  }

  /** Tools that load migrations or routes look for these signs before they take TypeScript. */
  #announce(runner: Runner): void {
    const { _extensions: extensions } = this.Module;
    extensions[".ts"] ??= (module, file) => module._compile(this.read(file), file);
    const signs =
      runner === "tsx" ? { _preload_modules: ["tsx"] } : { [Symbol.for("ts-node.register.instance")]: {} };
    Object.assign(this.#guest.process, signs);
    this.mapStacks();
  }

  protected resolve(specifier: string, parent: string, how: How): string {
    let replacement: string | undefined;
    try {
      replacement = this.#sources.replacement(specifier, this.main);
    } catch (error) {
      this.#guest.surroundings.scheduler.abort(error);
    }
    // A replacement may wrap the module that it replaces.
    if (replacement !== undefined && replacement !== parent) {
      this.#replacements.add(replacement);
      return replacement;
    }
    if (specifier[0] !== "." && this.#useRunner(specifier)) return RUNNER;
    const file = this.#locate(specifier, parent, how);
    if (this.#replacements.has(parent)) this.#replacements.add(file);
    return file;
  }

  /** A real Node never loads a replacement, so its rules for TypeScript do not hold there. */
  #dialectOf(file: string): Dialect {
    return this.#replacements.has(file) ? { ...this.#dialect, stripping: "lenient" } : this.#dialect;
  }

  protected override keepsImports(file: string): boolean {
    return isTypeScript(file) && isNative(this.#dialectOf(file));
  }

  protected override checksImports(file: string): boolean {
    return isNative(this.#dialectOf(file));
  }

  /** Modules on the simulated disk are found by their paths only. */
  #locate(specifier: string, parent: string, how: How): string {
    if (specifier === this.main) return specifier;
    const onDisk = (): string | undefined => {
      const name = specifier.startsWith("file:") ? fileURLToPath(specifier) : specifier;
      if (!/^\.{0,2}\//.test(name)) return undefined;
      const path = resolve(dirname(parent), name);
      return ["", ".js", ".json", ".ts", "/index.js"]
        .map((ending) => path + ending)
        .find((file) => this.#written(file));
    };
    try {
      return this.#sources.resolve(specifier, parent, how, this.#dialectOf(parent));
    } catch (error) {
      const file = onDisk();
      if (file === undefined) throw error;
      return file;
    }
  }

  /** The contents of a file that is on the simulated disk. */
  #written(file: string): Uint8Array | undefined {
    const node = this.#guest.local(fileSystemOf).tree.find(file);
    return node?.kind === "file" && node.origin === undefined
      ? node.inode.read(0, node.inode.size)
      : undefined;
  }

  protected read(file: string): string {
    const { main } = this.#guest.command;
    if ("source" in main && file === this.main) return main.source;
    // Looking up each file of each package on the disk would slow every start.
    const own = file.includes("/node_modules/") ? undefined : this.#written(file);
    try {
      return own === undefined ? this.#sources.read(file) : new TextDecoder().decode(own);
    } catch (error) {
      const bytes = this.#written(file);
      if (bytes === undefined) throw error;
      return new TextDecoder().decode(bytes);
    }
  }

  protected compile(file: string, text: string): Compiled {
    programWork.characters += text.length;
    this.#hasLoaded = true;
    try {
      return this.#sources.compile(file, text, this.#dialectOf(file));
    } catch (error) {
      if (error instanceof UsageError) this.#guest.surroundings.scheduler.abort(error);
      if (error instanceof SyntaxError && /\bimport(\.source\s*\(|\s+source\s+\w+\s+from\b)/.test(text))
        this.#guest.refuse("import source", "use WebAssembly.compile");
      throw error instanceof SyntaxError
        ? Object.defineProperty(error, "isLoadFailure", { value: true })
        : error;
    }
  }

  protected instantiate({ script, blocks }: Compiled): Method {
    const made = this.#guest.evaluate(script) as Method;
    const counters = blocks && this.#sources.counters?.of(this.#guest, blocks);
    return counters === undefined ? made : (made(...counters) as Method);
  }

  protected importFrom(file: string): (specifier: unknown, options?: ImportCallOptions) => Promise<object> {
    return (specifier, options) =>
      this.#guest.realm.awaiting(this.#importLater(specifier, file, options?.with));
  }

  *#importLater(
    specifier: unknown,
    parent: string,
    attributes?: Attributes,
  ): Generator<unknown, object, void> {
    const guest = this.#guest;
    yield new guest.globals.Promise<void>((resolve) => guest.after(0, resolve));
    const module = this.request(String(specifier), parent, attributes);
    yield module.evaluate();
    return module.namespace;
  }
}
