/** One ES module in one realm, or the view that ES modules have of any other. */
import type { Method } from "../current.ts";
import type { Attributes } from "./imports.ts";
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
  dependency(specifier: string, attributes?: Attributes): ImportedModule;
  dynamicImport(specifier: unknown): Promise<object>;
  /** Runs the module's body, up to its first `await`. */
  during(body: () => void): void;
}

/** CommonJS, JSON and Node's own modules: `default` is their exports, and properties of these have names. */
export class ForeignModule implements ImportedModule {
  readonly namespace = newNamespace();
  readonly isStatic: boolean;
  #load: (() => unknown) | undefined;
  #exports: unknown;

  /** Without `names`, each property has one. */
  constructor(load: () => unknown, names: readonly string[] | undefined) {
    this.#load = load;
    this.isStatic = names !== undefined;
    if (names !== undefined) this.#expose(names);
  }

  evaluate(): undefined {
    if (this.#load === undefined) return;
    this.#exports = this.#load();
    this.#load = undefined;
    if (!this.isStatic)
      this.#expose(typeof this.#exports === "string" ? [] : Object.keys(Object(this.#exports)));
  }

  #expose(names: readonly string[]): void {
    for (const name of [...names, "default"].sort())
      expose(this.namespace, name, () =>
        name === "default" || name === "module.exports" ? this.#exports : Object(this.#exports)[name],
      );
  }
}

export class EsModule implements ImportedModule {
  readonly namespace = newNamespace();
  readonly #code: CompiledModule;
  #dependencies: readonly ImportedModule[] = [];
  #steps: Steps | undefined;
  #during: ModuleContext["during"] | undefined;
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
    this.#dependencies = this.#code.requests.map((each, i) => dependency(each, this.#code.attributes[i]));
    this.#requireExports(keepsImports);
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

  #requireExports(keepsImports: boolean): void {
    const { requests, names } = this.#code;
    for (const [i, module] of this.#dependencies.entries()) {
      const missing = names[i]?.find((name) => module.isStatic && !(name in module.namespace));
      if (missing === undefined) continue;
      const hint = keepsImports ? "; if it is a type, import it with `import type`" : "";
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
