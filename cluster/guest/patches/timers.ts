/**
 * Timers are Node's own objects, taken over as they are constructed. That reaches those of `timers/promises`, of sockets
 * and of code that copied `setTimeout` before anything was patched, and keeps Node's checks and methods.
 */
import timers from "node:timers";
import { MILLISECOND, type Timer } from "../../../core/runtime/runtime.ts";
import { current, intercept, type Method, wrap } from "../current.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import { reshaped } from "../hidden-classes.ts";

const CALLBACK = Symbol("callback");
const VIRTUAL = Symbol("virtual");
const MAX_DELAY_MS = 2 ** 31 - 1;
const { clearTimeout, clearImmediate, setTimeout, setImmediate } = timers;

interface NodeTimeout extends NodeJS.Timeout {
  _idleTimeout: number;
  _idleStart: number | null;
  _repeat: number | null;
  _timerArgs: unknown[] | undefined;
  [CALLBACK]: Method | null | undefined;
  [VIRTUAL]: VirtualTimeout | undefined;
}

interface NodeImmediate extends NodeJS.Immediate {
  _argv: unknown[] | undefined;
}

/** Taken over, and still in Node's own lists. */
const attached: (() => void)[] = [];

/** Takes the new timers out of Node's lists. To be called before the real event loop turns. */
export function detachTimers(): void {
  if (attached.length > 0) for (const detach of attached.splice(0)) detach();
}

class VirtualTimeout implements Handle {
  readonly loop: EventLoop;
  readonly #timeout: NodeTimeout;
  readonly #ms: number;
  readonly #fire: () => void;
  #timer: Timer | undefined;
  #detaching = false;
  #id: number | undefined;

  constructor(loop: EventLoop, timeout: NodeTimeout) {
    this.loop = loop;
    this.#timeout = timeout;
    this.#ms = Math.trunc(timeout._idleTimeout);
    this.#fire = loop.bound(() => this.#expire());
    this.arm();
    attached.push(() => this.#detach());
  }

  /** What `+timeout` gives, and `clearTimeout` takes. */
  get id(): number {
    const ids = this.loop.local(timeoutIds);
    this.#id ??= ++ids.last;
    if (this.#timer !== undefined) ids.timeouts.set(this.#id, this.#timeout);
    return this.#id;
  }

  arm(): void {
    if (!this.loop.alive) return;
    this.#timer?.cancel();
    const timer = this.loop.timer(this.#ms * MILLISECOND, () =>
      // While the callback waited for a blocked process, the timer may have been cleared or refreshed.
      this.loop.run(() => this.#timer === timer && this.#fire()),
    );
    this.#timer = timer;
    this.loop.handles.add(this);
  }

  holds(): boolean {
    return this.#timeout.hasRef();
  }

  release(): void {
    if (this.#detaching) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.loop.handles.delete(this);
    if (this.#id !== undefined) this.loop.local(timeoutIds).timeouts.delete(this.#id);
  }

  #expire(): void {
    const timeout = this.#timeout;
    if (timeout._repeat === null) this.release();
    else this.arm();
    timeout[CALLBACK]?.apply(timeout, timeout._timerArgs ?? []);
  }

  #detach(): void {
    const timeout = this.#timeout;
    const callback = timeout[CALLBACK];
    this.#detaching = true;
    clearTimeout(timeout);
    this.#detaching = false;
    timeout[CALLBACK] = callback;
    timeout._idleTimeout = this.#ms;
  }
}

function timeoutIds(): { last: number; readonly timeouts: Map<number, NodeTimeout> } {
  return { last: 0, timeouts: new Map() };
}

/** Node cannot clear an immediate twice, so those that a program may clear are ours from the start. */
class Immediate implements Handle {
  readonly #loop: EventLoop;
  readonly #timer: Timer;
  #held = true;

  constructor(loop: EventLoop, body: (this: Immediate) => void) {
    const bound = loop.bound(() => body.call(this));
    this.#loop = loop;
    this.#timer = loop.immediate(() => loop.handles.delete(this) && bound());
    loop.handles.add(this);
  }

  ref(): this {
    this.#held = true;
    return this;
  }

  unref(): this {
    this.#held = false;
    return this;
  }

  hasRef(): boolean {
    return this.#held;
  }

  holds(): boolean {
    return this.#held;
  }

  release(): void {
    this.#timer.cancel();
    this.#loop.handles.delete(this);
  }
}

export function patchTimers(): void {
  takeOverTimeouts();
  takeOverImmediates();
  for (const owner of [timers, globalThis] as object[]) {
    intercept(owner, "setImmediate", (loop, [callback, ...args], real) => {
      if (typeof callback !== "function") return real.call(owner, callback);
      return new Immediate(loop, function () {
        callback.apply(this, args);
      });
    });
    wrap(owner, "clearImmediate", (real) => (immediate) => {
      if (immediate instanceof Immediate) immediate.release();
      else real.call(owner, immediate);
    });
    for (const name of ["clearTimeout", "clearInterval"])
      intercept(owner, name, (loop, [timeout], real) => {
        const isId = typeof timeout === "number" || typeof timeout === "string";
        real.call(owner, isId ? loop.local(timeoutIds).timeouts.get(Number(timeout)) : timeout);
      });
  }
  // Node's own clears its timer when the signal is collected, which is at no repeatable time.
  intercept(AbortSignal, "timeout", (loop, [ms], real) => {
    if (!Number.isInteger(ms) || (ms as number) < 0 || (ms as number) > MAX_DELAY_MS)
      return real.call(AbortSignal, ms);
    const controller = new AbortController();
    const abort = loop.bound(() => controller.abort(timeoutError()));
    loop.timer(Math.max(1, ms as number) * MILLISECOND, () => loop.run(abort));
    // Node 20 makes a signal by changing the prototype of an EventTarget.
    return reshaped(controller.signal, AbortSignal.prototype);
  });
}

/** Without a stack: it would show only the simulator, and most signals expire long after their request. */
function timeoutError(): DOMException {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new DOMException("The operation was aborted due to timeout", "TimeoutError");
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

/** The constructor assigns the callback, and `clearTimeout` takes it away. */
function takeOverTimeouts(): void {
  const sample = setTimeout(() => {}, 1);
  clearTimeout(sample);
  const prototype = Object.getPrototypeOf(sample) as NodeTimeout;
  Object.defineProperty(prototype, "_onTimeout", {
    configurable: true,
    get(this: NodeTimeout) {
      return this[CALLBACK];
    },
    set(this: NodeTimeout, callback: Method | null) {
      this[CALLBACK] = callback;
      if (!callback) this[VIRTUAL]?.release();
      else if (current.loop !== undefined && this._idleStart === null)
        this[VIRTUAL] ??= new VirtualTimeout(current.loop, this);
    },
  });
  wrap(
    prototype,
    "refresh",
    (real) =>
      function () {
        const virtual = this[VIRTUAL];
        if (virtual === undefined) return real.call(this);
        if (!this[CALLBACK]) return this;
        if (virtual.loop.alive) virtual.arm();
        // A client's library may keep one timer for all runs.
        else if (virtual.loop.globals === globalThis) {
          this[VIRTUAL] = current.loop && new VirtualTimeout(current.loop, this);
          if (current.loop === undefined) real.call(this);
        }
        return this;
      },
  );
  wrap(
    prototype,
    Symbol.toPrimitive,
    (real) =>
      function () {
        return this[VIRTUAL]?.id ?? real.call(this);
      },
  );
}

/** Takes over the immediates that Node creates by itself. */
function takeOverImmediates(): void {
  const sample = setImmediate(() => {});
  clearImmediate(sample);
  Object.defineProperty(Object.getPrototypeOf(sample), "_onImmediate", {
    configurable: true,
    set(this: NodeImmediate, value: Method) {
      Object.defineProperty(this, "_onImmediate", { value, writable: true, enumerable: true });
      const { loop } = current;
      if (loop === undefined) return;
      const immediate = new Immediate(loop, () => value.apply(this, this._argv ?? []));
      attached.push(() => {
        if (!this._onImmediate) immediate.release();
        else if (!this.hasRef()) immediate.unref();
        clearImmediate(this);
      });
    },
  });
}
