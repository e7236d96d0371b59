/** `process.nextTick`, microtasks, rejections and the context of AsyncLocalStorage belong to the current event loop. */
import { AsyncLocalStorage } from "node:async_hooks";
import { current, intercept, type Method, wrap } from "../current.ts";

/** Reasons by promise. Node reports them before our ticks have run, which may still handle them. */
export const rejections = new Map<unknown, unknown>();

export function patchTicks(): void {
  intercept(process, "nextTick", (loop, args, real) => {
    const callback = args.shift();
    if (typeof callback !== "function") real.call(process, callback);
    else if (loop.alive) loop.ticks.push(loop.bound(() => callback(...args)));
  });
  intercept(globalThis, "queueMicrotask", (loop, [callback], real) =>
    real.call(globalThis, typeof callback === "function" ? () => loop.guarded(callback as Method) : callback),
  );
  wrap(
    process,
    "emit",
    (real) =>
      function (...args) {
        const [event, first, second] = args;
        if (current.loop === undefined) return real.apply(this, args);
        if (event === "unhandledRejection") rejections.set(second, first);
        else if (event === "rejectionHandled") rejections.delete(first);
        else return real.apply(this, args);
        return true;
      },
  );
  // Node gives each warning once for the process, so a log with it would depend on the runs before.
  intercept(process, "emitWarning", () => {});
  for (const name of ["run", "enterWith"])
    intercept(AsyncLocalStorage.prototype, name, function (loop, args, real) {
      loop.storages.add(this);
      return real.apply(this, args);
    });
}
