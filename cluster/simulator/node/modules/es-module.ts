/** One ES module in one realm, or the view that ES modules have of any other. */
import type { Method } from "../current.ts";
import type { Link } from "./rewrite.ts";
import type { CompiledModule } from "./sources.ts";

type Steps = Generator<void, void> | AsyncGenerator<void, void>;

export interface ImportedModule {
  readonly namespace: object;
  /** Whether all its exports are known before it is evaluated. */
  readonly isStatic: boolean;
  /** Evaluates it once, after what it imports. Returns a promise if that has to await. */
  evaluate(): Promise<void> | undefined;
}

export interface ModuleContext {
  readonly meta: object;
  /** The function of the rewritten module. */
  readonly instantiate: Method;
  /** Whether it is TypeScript whose imports of types are not removed unless they say `type`. */
  readonly keepsImports: boolean;
  dependency(specifier: string): ImportedModule;
  dynamicImport(specifier: unknown): Promise<object>;
  /** Runs the module's body, up to its first `await`. */
  during(body: () => void): void;
}

/** CommonJS, JSON and Node's own modules: `default` is their exports, and each property of these has a name. */
export class ForeignModule implements ImportedModule {
  readonly namespace = newNamespace();
  readonly isStatic = false;
  readonly #load: () => unknown;

  constructor(load: () => unknown) {
    this.#load = load;
  }

  evaluate(): undefined {
    if ("default" in this.namespace) return;
    const exports = this.#load();
    const names = typeof exports === "string" ? [] : Object.keys(Object(exports));
    for (const name of [...names, "default"].sort())
      expose(this.namespace, name, () =>
        name === "default" ? exports : Reflect.get(exports as object, name),
      );
  }
}

export class EsModule implements ImportedModule {
  readonly namespace = newNamespace();
  readonly #code: CompiledModule;
  #dependencies: readonly ImportedModule[] = [];
  #steps: Steps | undefined;
  #during: ModuleContext["during"] | undefined;
  #keepsImports = false;
  #isStatic = false;
  #started = false;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(code: CompiledModule) {
    this.#code = code;
  }

  get isStatic(): boolean {
    return this.#isStatic;
  }

  /** Loads what it imports and declares its exports. A cycle finds it before it is linked. */
  link({ meta, instantiate, dependency, dynamicImport, during, keepsImports }: ModuleContext): void {
    this.#during = during;
    this.#keepsImports = keepsImports;
    this.#dependencies = this.#code.requests.map(dependency);
    this.#requireExports(({ isStatic, namespace }, name) => !isStatic || name in namespace);
    const link: Link = {
      meta,
      unbound: (value) => value,
      exports: (getters) => {
        for (const name of Object.keys(getters).sort())
          expose(this.namespace, name, getters[name] as () => unknown);
      },
    };
    this.#steps = instantiate(
      dynamicImport,
      link,
      ...this.#dependencies.map(({ namespace }) => namespace),
    ) as Steps;
    void this.#steps.next();
    this.#exposeStars();
    this.#isStatic = this.#code.stars.every((position) => this.#dependencies[position]?.isStatic);
  }

  #requireExports(provides: (module: ImportedModule, name: string) => boolean): void {
    const { requests, names } = this.#code;
    for (const [i, module] of this.#dependencies.entries()) {
      const missing = names[i]?.find((name) => !provides(module, name));
      if (missing === undefined) continue;
      const hint = this.#keepsImports ? "; if it is a type, import it with `import type`" : "";
      const message = `The requested module '${requests[i]}' does not provide an export named '${missing}'${hint}`;
      throw Object.defineProperty(new SyntaxError(message), "isLoadFailure", { value: true });
    }
  }

  evaluate(): Promise<void> | undefined {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#started) return this.#pending;
    this.#started = true;
    try {
      const waits = this.#dependencies.flatMap((dependency) => dependency.evaluate() ?? []);
      this.#pending = waits.length === 0 ? this.#run() : Promise.all(waits).then(() => this.#run());
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
    return this.#pending;
  }

  #run(): Promise<void> | undefined {
    this.#exposeStars();
    // The exports of CommonJS and of Node's modules are known only now.
    if (this.#keepsImports)
      this.#requireExports(
        (module, name) =>
          !(module instanceof ForeignModule) ||
          name in module.namespace ||
          name in Object(Reflect.get(module.namespace, "default")),
      );
    let step: unknown;
    this.#during?.(() => {
      step = this.#steps?.next();
    });
    return this.#code.awaits ? (step as Promise<unknown>).then(() => this.#settle()) : undefined;
  }

  #settle(): void {
    this.#pending = undefined;
  }

  #exposeStars(): void {
    for (const position of this.#code.stars) {
      const { namespace } = this.#dependencies[position] as ImportedModule;
      for (const name of Object.keys(namespace))
        if (name !== "default") expose(this.namespace, name, () => Reflect.get(namespace, name));
    }
  }
}

function newNamespace(): object {
  return Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });
}

function expose(namespace: object, name: string, get: () => unknown): void {
  if (!(name in namespace)) Object.defineProperty(namespace, name, { get, enumerable: true });
}
