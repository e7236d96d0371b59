/** One set of modules, each evaluated once: `require`, `import`, and the ways between them. */
import { isBuiltin } from "node:module";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { Method } from "../current.ts";
import type { Paths } from "../paths.ts";
import { createModuleClass, type ModuleClass, type ModuleOwner, type Steps } from "./commonjs.ts";
import { EsModule, ForeignModule, type ImportedModule } from "./es-module.ts";
import { type Attributes, checkImport, exportsIn, formatOf, resolveImport, sourceIn } from "./imports.ts";
import type { Compiled, CompiledModule } from "./sources.ts";

export type How = "require" | "import";

/** The name under which the source of a `data:` URL is compiled. */
const OF_DATA = "/node_modules/[data].mjs";

export abstract class Linker {
  /** `node:module`. */
  readonly Module: ModuleClass;
  /** The file of the main module. */
  protected main = "";
  readonly #imported = new Map<string, ImportedModule>();
  readonly #foreign = new Map<string, ImportedModule>();
  readonly #paths: Paths;
  readonly #owner: ModuleOwner;

  constructor(owner: ModuleOwner, paths: Paths) {
    this.#paths = paths;
    this.#owner = owner;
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
  protected abstract importFrom(
    file: string,
  ): (specifier: unknown, options?: ImportCallOptions) => Promise<object>;
  /** Runs the body of a module. */
  protected abstract during(file: string, body: () => void): void;
  protected abstract addon(file: string): unknown;
  /** `module.register`. */
  protected abstract register(specifier: string): void;

  /** Whether the file is TypeScript that imports a type as if it were a value, unless it says `import type`. */
  protected keepsImports(_file: string): boolean {
    return false;
  }

  /** Whether the imports of the file have to name their formats as Node demands. A runner or a compiler is lenient. */
  protected checksImports(_file: string): boolean {
    return false;
  }

  protected required(file: string, text: string): ReturnType<Steps["compile"]> {
    const code = this.compile(file, text);
    return code.format === "module"
      ? { exports: this.#requireModule(file, code) }
      : { wrapper: this.instantiate(code) };
  }

  /** The module that `parent` imports by `specifier`. Throws as Node does. */
  protected request(specifier: string, parent: string, attributes: Attributes = {}): ImportedModule {
    // In a URL, a query or a fragment asks for another instance of the module.
    const [, bare = specifier, suffix = ""] = /^((?:\.{0,2}\/|file:)[^?#]*)(.*)/s.exec(specifier) ?? [];
    const file = this.#find(bare, parent);
    if (formatOf(file) === "wasm")
      this.#owner.refuse("an import of WebAssembly", "use WebAssembly.instantiate");
    if (!this.checksImports(parent)) return this.import(file, suffix);
    checkImport(file, attributes);
    return this.import(file, suffix, true);
  }

  /** Unless it `isChecked`, each property of the exports of CommonJS or JSON can be imported by name. */
  protected import(file: string, suffix = "", isChecked = false): ImportedModule {
    const foreign = `${isChecked} ${file}`;
    const known = this.#imported.get(file + suffix) ?? this.#foreign.get(foreign);
    if (known !== undefined) return known;
    const code = this.asModule(file);
    if (code !== undefined) return this.#link(file, code, suffix);
    const load = (): unknown => {
      if (file.startsWith("data:")) return this.#owner.globals.JSON.parse(sourceIn(file));
      return file.startsWith("node:")
        ? this.builtin(file)
        : this.Module._load(file, undefined, file === this.main);
    };
    const module = new ForeignModule(load, isChecked ? this.#namesOf(file) : undefined);
    this.#foreign.set(foreign, module);
    return module;
  }

  /** The names that Node gives a module that is no ES module. Undefined if Node would not load this file. */
  #namesOf(file: string): string[] | undefined {
    if (file.startsWith("node:"))
      return isBuiltin(file) ? Object.keys(Object(this.builtin(file))) : undefined;
    if (formatOf(file) === "json") return [];
    // The error of a file that cannot be compiled comes when it is loaded.
    if (unlessThrown(() => this.compile(file, this.read(file))) === undefined) return undefined;
    const names = ["module.exports"];
    const files = new Set([file]);
    for (const each of files) {
      if (!this.checksImports(each)) return undefined;
      const [own = [], reexports = []] = unlessThrown(() => exportsIn(this.read(each))) ?? [];
      names.push(...own);
      for (const specifier of reexports) {
        const found = unlessThrown(() => this.resolve(specifier, each, "require"));
        if (found !== undefined && !/^node:|\.(json|node)$/.test(found)) files.add(found);
      }
    }
    return names;
  }

  /** An absolute path, or a URL of the scheme `node:` or `data:`. */
  #find(specifier: string, parent: string): string {
    if (specifier.startsWith("data:")) return new URL(specifier).href;
    if (!parent.startsWith("data:")) return this.resolve(specifier, parent, "import");
    // Such a module has no folder, so it can import only by a whole URL.
    const url = URL.canParse(specifier) ? specifier : resolveImport(specifier, parent);
    return this.resolve(url, this.main, "import");
  }

  /** Undefined unless it is an ES module. What cannot be compiled is left to `require`, whose hooks may know better. */
  protected asModule(file: string): CompiledModule | undefined {
    if (formatOf(file) === "json") return undefined;
    if (file.startsWith("data:")) return this.compile(OF_DATA, sourceIn(file)) as CompiledModule;
    if (/^node:|\.(node|cjs)$/.test(file)) return undefined;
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

  #link(file: string, code: CompiledModule, suffix = ""): EsModule {
    const { dirname, pathToFileURL } = this.#paths;
    const module = new EsModule(code);
    this.#imported.set(file + suffix, module);
    const urlOf = (found: string): string =>
      /^(node|data):/.test(found) ? found : pathToFileURL(found).href;
    try {
      module.link({
        meta: {
          url: urlOf(file) + suffix,
          ...(!file.startsWith("data:") && { filename: file, dirname: dirname(file) }),
          main: file + suffix === this.main,
          resolve: (specifier: string) =>
            /^[./]/.test(specifier) || URL.canParse(specifier)
              ? new URL(specifier, urlOf(file)).href
              : urlOf(this.#find(specifier, file)),
        },
        instantiate: this.instantiate(code),
        keepsImports: this.keepsImports(file),
        dependency: (specifier, attributes) => this.request(specifier, file, attributes),
        dynamicImport: this.importFrom(file),
        during: (body) => this.during(file, body),
      });
    } catch (error) {
      this.#imported.delete(file + suffix);
      throw error;
    }
    return module;
  }
}
