/**
 * A native addon that the plan allows. Work that it does on other threads ends in real time, so the simulation stands
 * still meanwhile, and delivers the result in virtual time.
 */
import { AsyncResource } from "node:async_hooks";
import { basename } from "node:path";
import { types } from "node:util";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { current, type Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";

/** Exports by file. Many addons cannot be loaded twice. */
const loaded = new Map<string, PropertyDescriptorMap | Method>();
/** The virtual time that asynchronous work takes. */
const WORK = MILLISECOND;
const TIMEOUT_MS = 60_000;

export function openAddon(loop: EventLoop, file: string): unknown {
  const exports = loaded.get(file) ?? open(file);
  loaded.set(file, exports);
  return typeof exports === "function" ? exports : Object.create(loop.globals.Object.prototype, exports);
}

function open(file: string): PropertyDescriptorMap | Method {
  const module: { exports: object } = { exports: {} };
  process.dlopen(module, file);
  const adapted = (owner: object): PropertyDescriptorMap => {
    const properties = Object.getOwnPropertyDescriptors(owner);
    for (const [name, property] of Object.entries(properties))
      if (typeof property.value === "function" && name !== "constructor")
        property.value = adapt(property.value, name);
    return properties;
  };
  const adapt = (native: Method, name: string): Method => {
    for (const owner of [native, native.prototype ?? {}])
      for (const [key, property] of Object.entries(adapted(owner)))
        Reflect.defineProperty(owner, key, property);
    const what = `${name} of the native addon ${basename(file)}`;
    return new Proxy(native, {
      apply: (_, self, args) =>
        current.loop ? call(current.loop, what, native, self, args) : native.apply(self, args),
    });
  };
  return typeof module.exports === "function"
    ? adapt(module.exports as Method, "the export")
    : adapted(module.exports);
}

function call(loop: EventLoop, what: string, native: Method, self: unknown, args: unknown[]): unknown {
  let hasReturned = false;
  let hasCalledBack = false;
  let finish: ((delivery: () => void) => void) | undefined;
  const deferred = (callback: Method): Method =>
    function (...results) {
      hasCalledBack = true;
      if (!hasReturned || current.loop !== undefined) return callback.apply(this, results);
      return finish?.(() => callback(...results.map((result) => loop.adopt(result))));
    };
  const given = args.map((arg) => (typeof arg === "function" ? deferred(arg as Method) : arg));
  const before = nextAsyncId();
  const result = native.apply(self, given);
  hasReturned = true;
  const isPromise = types.isPromise(result);
  if (!isPromise && (hasCalledBack || nextAsyncId() === before + 1)) return loop.adopt(result);
  if (!isPromise && given.every((arg) => typeof arg !== "function"))
    loop.refuse(`${what}, a function that goes on in the background`, "use --place processes");
  finish = awaitWork(loop, what);
  if (!isPromise) return result;
  return new loop.globals.Promise((resolve, reject) => {
    result.then(
      (value) => finish(() => resolve(loop.adopt(value))),
      (error) => finish(() => reject(loop.adopt(error))),
    );
  });
}

/** Returns what the work has to call, once, with the callback that the program is to get. */
function awaitWork(loop: EventLoop, what: string): (delivery: () => void) => void {
  const { scheduler } = loop.surroundings;
  const failure = (how: string): UsageError =>
    new UsageError(`${what} ${how}, so it does more than compute; use --place processes`);
  let deliver: (() => void) | undefined;
  let done: () => void;
  loop.pooled("addon", WORK, () => deliver?.());
  const work = new Promise<void>((resolve) => {
    done = resolve;
  });
  scheduler.waitFor(async () => {
    const timer = setTimeout(() => {
      scheduler.abort(failure(`gave no result within ${TIMEOUT_MS / 1_000} s`));
      done();
    }, TIMEOUT_MS);
    await work;
    clearTimeout(timer);
  });
  return (delivery) => {
    if (deliver !== undefined) scheduler.abort(failure("has called back twice"));
    deliver ??= delivery;
    done();
  };
}

/** Node gives an id to each piece of asynchronous work, an addon's too. */
function nextAsyncId(): number {
  return new AsyncResource("Addon", { requireManualDestroy: true }).asyncId();
}
