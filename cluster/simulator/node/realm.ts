/**
 * The globals and prototypes of one incarnation: a `vm` context, so that nothing survives a kill or is shared by nodes.
 * Node's modules make their values in the tester's realm. What tells the two apart is patched here.
 */

import { Stream } from "node:stream";
import { types } from "node:util";
import vm from "node:vm";
import { trimHeap } from "../../../core/runtime/heap.ts";
import { wrap } from "./current.ts";
import { debugging } from "./debugger.ts";
import { reshaped } from "./hidden-classes.ts";
import { fixLocale } from "./locale.ts";
import { withoutCounters } from "./modules/instrument.ts";
import { noteShared } from "./modules/prototypes.ts";
import { patchRealmClocks } from "./patches/clocks.ts";
import { namesOf } from "./review/names.ts";
import { asTester } from "./watchdog.ts";

const ERRORS = ["Error", "TypeError", "RangeError", "SyntaxError", "ReferenceError", "URIError", "EvalError"];
/** Each realm needs its own, since the language makes instances by itself or programs extend their prototypes. */
const TWINS = [
  ...ERRORS,
  ...[
    "AggregateError",
    "SuppressedError",
    "Object",
    "Array",
    "Function",
    "Promise",
    "RegExp",
    "Date",
    "Map",
    "Set",
  ],
];

type Constructor = (abstract new (...args: never[]) => object) & { readonly prototype: object };
const isInstance = Function.prototype[Symbol.hasInstance];
const globalOf = new vm.Script("globalThis");
const awaiter = new vm.Script(
  `async (steps) => {
  let step = steps.next();
  while (!step.done) {
    let resume = () => steps.next();
    try { await step.value; } catch (error) { resume = () => steps.throw(error); }
    step = resume();
  }
  return step.value;
}`,
  { filename: "faultline:await" },
);

/** When the collector runs is not repeatable, so nothing is ever collected as far as a program can tell. */
export class StrongRef<Target extends WeakKey> extends WeakRef<Target> {
  readonly #target: Target;

  constructor(target: Target) {
    super(target);
    this.#target = target;
  }

  override deref(): Target {
    return this.#target;
  }
}

export class NeverFinalizes {
  register(): void {}

  unregister(): boolean {
    return true;
  }
}

export class Realm {
  readonly context: vm.Context;
  readonly globals: typeof globalThis;
  /** The globals of Node's that the program has used, and their prototypes. */
  readonly shared = new Set<object>();
  /** Maps a prototype of the tester's realm to that of this realm. */
  readonly #twins = new Map<unknown, object>();

  constructor(random: () => number, hasOwnMicrotasks = false, onShared: (value: unknown) => void) {
    asTester(trimHeap);
    // A global object without interceptors is much faster.
    this.context = vm.createContext(
      vm.constants.DONT_CONTEXTIFY,
      hasOwnMicrotasks ? { microtaskMode: "afterEvaluate" } : {},
    );
    this.globals = globalOf.runInContext(this.context) as typeof globalThis;
    const { globals } = this;
    for (const name of TWINS) this.#pair(name);
    // Node's modules ask `instanceof Error` too.
    Object.setPrototypeOf(globals.Error.prototype, Error.prototype);
    for (const owner of [globals.Object, globals.Reflect] as { getPrototypeOf(value: object): unknown }[]) {
      const real = owner.getPrototypeOf;
      owner.getPrototypeOf = (value) => {
        if (value === globals.Error.prototype) return this.#twins.get(Object.prototype);
        const prototype = real(value);
        return this.#twins.get(prototype) ?? prototype;
      };
    }
    // A program may run the source of a function elsewhere, as in a worker.
    wrap(
      globals.Function.prototype,
      "toString",
      (real) =>
        function () {
          return withoutCounters(real.call(this) as string);
        },
    );
    // express gives each request and response another prototype.
    const { setPrototypeOf } = globals.Object;
    globals.Object.setPrototypeOf = (value, prototype) =>
      value instanceof Stream ? reshaped(value, prototype) : setPrototypeOf(value, prototype);
    Realm.virtualize(globals, random);
    const sharedGlobal = (name: string): unknown => {
      const value: unknown = Reflect.get(globalThis, name);
      onShared(value);
      return value;
    };
    // The classes for binary data replace those that the context came with.
    for (const name of namesOf("globalThis").passed)
      if (name in globals) this.define(name, sharedGlobal(name));
      else if (name in globalThis) this.defineLazily(name, () => noteShared(sharedGlobal(name), this.shared));
    onShared(Object.getPrototypeOf(Uint8Array));
    this.define("global", globals);
    if (debugging.active) this.define("faultline", debugging.active.view);
    this.define("WeakRef", StrongRef);
    this.define("FinalizationRegistry", NeverFinalizes);
    this.define("structuredClone", (...args: [unknown]) => this.adopt(structuredClone(...args)));
  }

  /** Gives any context virtual time and seeded randomness. */
  static virtualize(globals: typeof globalThis, random: () => number, zone?: string): void {
    patchRealmClocks(globals);
    fixLocale(globals, zone);
    globals.Math.random = random;
  }

  /** Runs `steps` as an async function of this realm, and so from its microtask queue: each `yield` awaits. */
  awaiting<Result>(steps: Generator<unknown, Result, void>): Promise<Result> {
    return awaiter.runInContext(this.context)(steps) as Promise<Result>;
  }

  define(name: string, value: unknown): void {
    Object.defineProperty(this.globals, name, { value, writable: true, configurable: true });
  }

  defineLazily(name: string, make: () => unknown): void {
    defineLazily(this.globals, name, make);
  }

  /** Gives a fresh value of the tester's realm, and the plain data in it, the prototypes of this one. */
  adopt<Value>(value: Value): Value {
    if (typeof value !== "object" || value === null) return value;
    const twin = this.#twins.get(Object.getPrototypeOf(value));
    if (twin === undefined || !Reflect.setPrototypeOf(value, twin)) return value;
    for (const part of partsOf(value)) this.adopt(part);
    return value;
  }

  /** Runs `compare` while all plain data in `values` has the prototypes of this realm. */
  alike<Result>(values: readonly unknown[], compare: () => Result): Result {
    const seen = new Map<object, object | null>();
    const visit = (value: unknown): void => {
      if (typeof value !== "object" || value === null || seen.has(value) || ArrayBuffer.isView(value)) return;
      const prototype = Object.getPrototypeOf(value) as object | null;
      seen.set(value, prototype);
      Reflect.setPrototypeOf(value, this.#twins.get(prototype) ?? prototype);
      for (const part of partsOf(value)) visit(part);
    };
    values.forEach(visit);
    try {
      return compare();
    } finally {
      for (const [value, prototype] of seen) Reflect.setPrototypeOf(value, prototype);
    }
  }

  #pair(name: string): void {
    const [own, other] = [this.globals, globalThis].map((realm) => Reflect.get(realm, name)) as [
      Constructor,
      Constructor,
    ];
    this.#twins.set(other.prototype, own.prototype);
    Object.defineProperty(own, Symbol.hasInstance, {
      configurable: true,
      value(this: Constructor, value: unknown) {
        // Subclasses inherit this method.
        return (
          isInstance.call(this, value) || (this.prototype === own.prototype && isInstance.call(other, value))
        );
      },
    });
  }
}

/** The property becomes an ordinary one at its first use. It stays enumerable if it was. */
export function defineLazily(owner: object, name: string, make: () => unknown): void {
  const set = <Value>(value: Value): Value => {
    Object.defineProperty(owner, name, { value, writable: true, configurable: true });
    return value;
  };
  Object.defineProperty(owner, name, { configurable: true, get: () => set(make()), set });
}

function partsOf(value: object): unknown[] {
  if (types.isMap(value)) return [...value].flat();
  return types.isSet(value) ? [...value] : Object.values(value);
}
