/** One set of modules, each evaluated once: `require`, `import`, and the ways between them. */
import type { Method } from "../current.ts";
import type { Paths } from "../paths.ts";
import { createModuleClass, type ModuleClass, type ModuleOwner, type Steps } from "./commonjs.ts";
import { EsModule, ForeignModule, type ImportedModule } from "./es-module.ts";
import type { Compiled, CompiledModule } from "./sources.ts";

export type How = "require" | "import";

export abstract class Linker {
  /** `node:module`. */
  readonly Module: ModuleClass;
  /** The file of the main module. */
  protected main = "";
  readonly #imported = new Map<string, ImportedModule>();
  readonly #paths: Paths;

  constructor(owner: ModuleOwner, paths: Paths) {
    this.#paths = paths;
    this.Module = createModuleClass(owner, paths, {
      resolve: (request, parent) => this.resolve(request, parent, "require"),
      builtin: (name) => this.builtin(name),
      read: (file) => this.read(file),
      compile: (text, file) => this.required(file, text),
      importFrom: (file) => this.importFrom(file),
      during: (file, body) => this.during(file, body),
      addon: (file) => this.addon(file),
      register: (specifier) => this.register(String(specifier)),
      mapStacks: () => this.mapStacks(),
    });
  }

  abstract builtin(specifier: string): unknown;
  abstract mapStacks(): void;
  /** An absolute path, or "node:" and a name. Throws as Node does. */
  protected abstract resolve(specifier: string, parent: string, how: How): string;
  protected abstract read(file: string): string;
  protected abstract compile(file: string, text: string): Compiled;
  protected abstract instantiate(code: Compiled): Method;
  /** The function `import()` of a file. */
  protected abstract importFrom(file: string): (specifier: unknown) => Promise<object>;
  /** Runs the body of a module. */
  protected abstract during(file: string, body: () => void): void;
  protected abstract addon(file: string): unknown;
  /** `module.register`. */
  protected abstract register(specifier: string): void;

  /** Whether the file is TypeScript that imports a type as if it were a value, unless it says `import type`. */
  protected keepsImports(_file: string): boolean {
    return false;
  }

  protected required(file: string, text: string): ReturnType<Steps["compile"]> {
    const code = this.compile(file, text);
    return code.format === "module"
      ? { exports: this.#requireModule(file, code) }
      : { wrapper: this.instantiate(code) };
  }

  protected import(file: string): ImportedModule {
    const known = this.#imported.get(file);
    if (known !== undefined) return known;
    const code = this.asModule(file);
    if (code !== undefined) return this.#link(file, code);
    const module = new ForeignModule(() =>
      file.startsWith("node:") ? this.builtin(file) : this.Module._load(file, undefined, file === this.main),
    );
    this.#imported.set(file, module);
    return module;
  }

  /** Undefined unless it is an ES module. What cannot be compiled is left to `require`, whose hooks may know better. */
  protected asModule(file: string): CompiledModule | undefined {
    if (/^node:|\.(json|node|cjs)$/.test(file)) return undefined;
    try {
      const code = this.compile(file, this.read(file));
      return code.format === "module" ? code : undefined;
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      throw error;
    }
  }

  /** `require` of an ES module, as Node does it. */
  #requireModule(file: string, code: CompiledModule): unknown {
    const module = this.#imported.get(file) ?? this.#link(file, code);
    if (module.evaluate() !== undefined) {
      const message = `require() cannot be used on an ESM graph with top-level await: ${file}`;
      throw Object.assign(new Error(message), { code: "ERR_REQUIRE_ASYNC_MODULE" });
    }
    const { namespace } = module;
    if ("module.exports" in namespace) return namespace["module.exports"];
    if ("default" in namespace && !("__esModule" in namespace))
      Object.defineProperty(namespace, "__esModule", { value: true });
    return namespace;
  }

  #link(file: string, code: CompiledModule): EsModule {
    const { dirname, pathToFileURL } = this.#paths;
    const module = new EsModule(code);
    this.#imported.set(file, module);
    const find = (specifier: string): string => this.resolve(specifier, file, "import");
    const urlOf = (found: string): string => (found.startsWith("node:") ? found : pathToFileURL(found).href);
    try {
      module.link({
        meta: {
          url: urlOf(file),
          filename: file,
          dirname: dirname(file),
          main: file === this.main,
          resolve: (specifier: string) =>
            specifier.startsWith(".") ? new URL(specifier, urlOf(file)).href : urlOf(find(specifier)),
        },
        instantiate: this.instantiate(code),
        keepsImports: this.keepsImports(file),
        dependency: (specifier) => this.import(find(specifier)),
        dynamicImport: this.importFrom(file),
        during: (body) => this.during(file, body),
      });
    } catch (error) {
      this.#imported.delete(file);
      throw error;
    }
    return module;
  }
}
