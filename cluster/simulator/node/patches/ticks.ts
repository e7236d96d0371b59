/** `process.nextTick`, microtasks, rejections and the context of AsyncLocalStorage belong to the current event loop. */
import { AsyncLocalStorage } from "node:async_hooks";
import { current, intercept, type Method, wrap } from "../current.ts";
import type { Within } from "../event-loop.ts";

/** Reasons and contexts by promise. Node reports them before our ticks have run, which may still handle them. */
export const rejections = new Map<unknown, readonly [reason: unknown, within: Within]>();
/** Node gives its other warnings once for the process, so a log with them would depend on the runs before. */
const REPEATED_WARNINGS = ["MaxListenersExceededWarning", "TimeoutOverflowWarning"];
const settled = Promise.resolve();

export function patchTicks(): void {
  // A request takes a dozen ticks, so this does without the arrays of `intercept`.
  wrap(process, "nextTick", (real) => (callback, ...args) => {
    const { loop } = current;
    if (loop === undefined || typeof callback !== "function") real.call(process, callback, ...args);
    else if (loop.alive) loop.ticks.push(loop.bound(() => callback(...args)));
  });
  intercept(globalThis, "queueMicrotask", (loop, [callback], real) => {
    if (typeof callback !== "function") real.call(globalThis, callback);
    else void settled.then(() => loop.guarded(callback as Method));
  });
  wrap(
    process,
    "emit",
    (real) =>
      function (...args) {
        const [event, first, second] = args;
        if (current.loop === undefined) return real.apply(this, args);
        if (event === "unhandledRejection") rejections.set(second, [first, current.loop.keepContext()]);
        else if (event === "rejectionHandled") rejections.delete(first);
        else return real.apply(this, args);
        return true;
      },
  );
  intercept(process, "emitWarning", ({ globals }, args) => {
    const name = Object(args[0]).name ?? args[1];
    if (globals !== globalThis && REPEATED_WARNINGS.includes(name))
      Reflect.apply(globals.process.emitWarning, undefined, args);
  });
  for (const name of ["run", "enterWith"])
    intercept(AsyncLocalStorage.prototype, name, function (loop, args, real) {
      loop.storages.add(this);
      return real.apply(this, args);
    });
}
