/**
 * New copies of a project's modules and their packages, made by the loader of guests. They share Faultline's realm, and
 * so its classes and Node's modules.
 */
import { createRequire, isBuiltin } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { Script } from "node:vm";
import { built } from "../../cluster/installation.ts";
import { guestPath, hostPath } from "../../cluster/simulator/files/host-paths.ts";
import type { Method } from "../../cluster/simulator/node/current.ts";
import { type How, Linker } from "../../cluster/simulator/node/modules/linker.ts";
import { IMPORT } from "../../cluster/simulator/node/modules/rewrite.ts";
import { type Compiled, PLAIN, Sources } from "../../cluster/simulator/node/modules/sources.ts";
import { isTypeScript } from "../../cluster/simulator/node/modules/typescript.ts";
import { getRandomValues } from "../../cluster/simulator/node/patches/crypto.ts";
import { HOST_PATHS } from "../../cluster/simulator/node/paths.ts";
import { asTester } from "../../cluster/simulator/node/watchdog.ts";
import { entryPoint, optionalDriver } from "../../systems/driver.ts";
import type { Importer } from "./importer.ts";

const real = createRequire(import.meta.url);
const FAULTLINE = fileURLToPath(built);
/** Faultline's modules are found as Node's own are. */
const SHARED = "node:[faultline]";
const PARAMETERS = "exports, require, module, __filename, __dirname, jitiImport, jitiESMResolve";
/** jiti's wrappers, by their code. */
const scripts = new Map<string, Script>();

/** A file that jiti has compiled for the first load keeps that code, and so its meaning and its lines. */
export class FreshModules extends Linker {
  readonly #first: Importer;
  readonly #sources = new Sources({});
  readonly #builtins = new Map<string, unknown>();
  /** Transpiled files that are being evaluated. */
  readonly #pending = new Map<string, Promise<unknown>>();

  constructor(first: Importer) {
    const { env, argv } = process;
    super({ globals: globalThis, cwd: process.cwd(), process: { env, argv }, refuse }, HOST_PATHS);
    this.#first = first;
  }

  async importDefault(file: string): Promise<unknown> {
    // Code that `new Function` makes has no module to import from.
    Object.defineProperty(globalThis, IMPORT, { value: this.importFrom(file), configurable: true });
    return Object(lenient(await this.#load(file, file))).default;
  }

  builtin(specifier: string): unknown {
    const name = specifier.replace(/^node:/, "");
    if (!this.#builtins.has(name)) this.#builtins.set(name, this.#makeBuiltin(`node:${name}`));
    return this.#builtins.get(name);
  }

  mapStacks(): void {}

  protected resolve(specifier: string, parent: string, how: How): string {
    if (specifier.startsWith(SHARED)) return specifier;
    if (Object.hasOwn(this.#first.shared, specifier)) return SHARED + specifier;
    const file =
      this.#first.transpiled.has(parent) && !isBuiltin(specifier)
        ? fileURLToPath(asTester(() => this.#first.resolve(specifier, parent, how)))
        : hostPath(this.#sources.resolve(specifier, guestPath(parent), how));
    if (file.startsWith(FAULTLINE) || file.endsWith("/cluster/installation.ts"))
      throw new Error(`${parent} imports ${specifier} rather than "faultline"`);
    if (this.#first.transpiled.has(parent) && isTypeScript(file)) this.#first.transpiled.add(file);
    return file;
  }

  protected read(file: string): string {
    return this.#sources.read(file);
  }

  protected compile(file: string, text: string): Compiled {
    return this.#sources.compile(guestPath(file), text, PLAIN);
  }

  protected instantiate({ script }: Compiled): Method {
    return script.runInThisContext() as Method;
  }

  protected importFrom(parent: string): (specifier: unknown) => Promise<object> {
    return async (specifier) => {
      // Node evaluates a module after the code that asks for it.
      await undefined;
      return this.#load(this.resolve(String(specifier), parent, "import"), parent);
    };
  }

  protected during(_file: string, body: () => void): void {
    body();
  }

  /** Many addons cannot be loaded twice. */
  protected addon(file: string): unknown {
    return real(file);
  }

  protected register(): void {
    refuse("module.register");
  }

  protected override required(file: string, text: string): ReturnType<Linker["required"]> {
    if (!this.#first.transpiled.has(file)) return super.required(file, text);
    return { wrapper: (_exports, _require, module) => this.#evaluate(file, Object(module), false) };
  }

  async #load(file: string, parent: string): Promise<object> {
    if (!this.#first.transpiled.has(file)) {
      const imported = this.import(file);
      await imported.evaluate();
      return imported.namespace;
    }
    const { Module } = this;
    if (Module._cache[file] === undefined) {
      Module._cache[file] = Object.assign(new Module(file), { filename: file });
      const evaluated = Promise.resolve(Module._cache[file]).then((module) =>
        this.#evaluate(file, module, true),
      );
      await this.#pending.set(file, evaluated).get(file);
      this.#pending.delete(file);
    }
    // A parent that is itself still loading may be part of a cycle.
    if (!this.#pending.has(parent)) await this.#pending.get(file);
    return Object(Module._cache[file].exports);
  }

  #evaluate(file: string, module: { readonly exports: unknown }, isAsync: boolean): unknown {
    const body = asTester(() => this.#first.transpile(file, isAsync)).replace(/^#!/, "//");
    const code = `(${isAsync ? "async " : ""}function (${PARAMETERS}) { ${body}\n}) // ${file}`;
    const script = scripts.get(code) ?? new Script(code, { filename: file });
    scripts.set(code, script);
    const [require, load] = [this.Module.createRequire(file), this.importFrom(file)];
    return (script.runInThisContext() as Method)(
      module.exports,
      Object.assign((specifier: string) => lenient(require(specifier)), require),
      module,
      file,
      dirname(file),
      async (specifier: string) => lenient(await load(specifier)),
      (specifier: string) => this.#first.resolve(specifier, file, "import"),
    );
  }

  #makeBuiltin(name: string): unknown {
    if (name === "node:module") return this.Module;
    if (name === "node:crypto") return changed(real(name), { getRandomValues });
    if (!name.startsWith(SHARED)) return real(name);
    const freshDriver: typeof optionalDriver = (driver, ...versions) => {
      const { check } = optionalDriver(driver, ...versions);
      const load = async (): Promise<object> => {
        check();
        const file = fileURLToPath(entryPoint(driver) as string);
        return this.#load(file, file);
      };
      return { check, load: load as () => Promise<never> };
    };
    const shared = this.#first.shared[name.slice(SHARED.length)];
    return { ...shared, ...("optionalDriver" in Object(shared) && { optionalDriver: freshDriver }) };
  }
}

function refuse(what: string): never {
  throw new Error(`it uses ${what}`);
}

function changed(exports: object, changes: object): object {
  const properties = [exports, changes].map((each) => Object.getOwnPropertyDescriptors(each));
  return Object.create(Object.getPrototypeOf(exports), Object.assign({}, ...properties));
}

/** An imported module as jiti shows it: the default export is the module if it has none, and has the names that it lacks. */
function lenient(module: unknown): unknown {
  if (Object(module) !== module) return module;
  return new Proxy(module as { readonly [name: PropertyKey]: unknown }, {
    get(target, name) {
      if (name === "__esModule") return true;
      if (name !== "default" && name in target) return target[name];
      const main = target.default as typeof target | undefined;
      if (name === "default")
        return typeof main?.default === "function" && main.__esModule ? main.default : (main ?? target);
      const value = name === "then" ? undefined : main?.[name];
      return typeof value === "function" ? value.bind(main) : value;
    },
  });
}
