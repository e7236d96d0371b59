/**
 * Timers are Node's own objects, taken over as they are started. That reaches those of `timers/promises`, of sockets
 * and of code that copied `setTimeout` before anything was patched, and keeps Node's checks and methods.
 */
import timers from "node:timers";
import type { Nanos } from "../../../../core/history/op.ts";
import { MILLISECOND, type Timer } from "../../../../core/runtime/runtime.ts";
import { current, intercept, type Method, wrap } from "../current.ts";
import type { EventLoop, Handle } from "../event-loop.ts";
import { HeldHandle } from "../held-handle.ts";
import { internalBinding } from "../internals.ts";

const CALLBACK = Symbol("callback");
const START = Symbol("start");
const VIRTUAL = Symbol("virtual");
const MAX_DELAY_MS = 2 ** 31 - 1;
const { clearTimeout, clearImmediate, setTimeout, setImmediate } = timers;
const TIMEOUT = Object.getPrototypeOf(setTimeout(() => {}, 1).close()) as NodeTimeout;
const { ref, unref, hasRef } = TIMEOUT;

interface NodeTimeout extends NodeJS.Timeout {
  _idleTimeout: number;
  _destroyed: boolean;
  _repeat: number | null;
  _timerArgs: unknown[] | undefined;
  [CALLBACK]: Method | null | undefined;
  [START]: number | null;
  [VIRTUAL]: VirtualTimeout | undefined;
}

interface NodeImmediate extends NodeJS.Immediate {
  _argv: unknown[] | undefined;
}

/** Taken over, and still in Node's own lists. */
const attached: (() => void)[] = [];
/** Node is about to read libuv's clock for its own lists, which real timers share. */
let isInserting = false;

/** Takes the new timers out of Node's lists. To be called before the real event loop turns. */
export function detachTimers(): void {
  if (attached.length > 0) for (const detach of attached.splice(0)) detach();
}

/** It keeps the fields of Node's object as Node would, since Node's modules and some libraries read them. */
class VirtualTimeout implements Handle {
  readonly loop: EventLoop;
  /** Node's own flag would keep the tester alive. */
  isHeld: boolean;
  readonly #timeout: NodeTimeout;
  readonly #fire: () => void;
  #timer: Timer | undefined;
  #detaching = false;
  #id: number | undefined;

  constructor(loop: EventLoop, timeout: NodeTimeout) {
    this.loop = loop;
    this.isHeld = hasRef.call(timeout);
    this.#timeout = timeout;
    this.#fire = loop.bound(() => this.#expire());
    this.arm();
    attached.push(() => this.#detach());
    if (this.isHeld && !timeout._repeat) loop.stalls?.timerSet(this, timeout._idleTimeout);
  }

  get isPending(): boolean {
    return this.#timer !== undefined;
  }

  /** What `+timeout` gives, and `clearTimeout` takes. */
  get id(): number {
    const ids = this.loop.local(timeoutIds);
    this.#id ??= ++ids.last;
    if (this.#timer !== undefined) ids.timeouts.set(this.#id, this.#timeout);
    return this.#id;
  }

  arm(start = this.loop.now): void {
    if (!this.loop.alive) return;
    this.#timer?.cancel();
    this.#timeout[START] = libuvTime(this.loop, start);
    const due = start + Math.trunc(this.#timeout._idleTimeout) * MILLISECOND;
    // While the callback waited for its phase, the timer may have been cleared or refreshed.
    const timer: Timer = this.loop.timeout(due, () => this.#timer === timer && this.#fire());
    this.#timer = timer;
    this.loop.handles.add(this);
  }

  holds(): boolean {
    return this.isHeld;
  }

  release(): void {
    if (this.#detaching) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.loop.handles.delete(this);
    if (this.#id !== undefined) this.loop.local(timeoutIds).timeouts.delete(this.#id);
  }

  #expire(): void {
    // On top of a blocked thread, a timer can be due before any promises were drained.
    detachTimers();
    const timeout = this.#timeout;
    const fired = this.#timer;
    const start = this.loop.now;
    try {
      timeout[CALLBACK]?.apply(timeout, timeout._timerArgs ?? []);
    } finally {
      if (timeout._repeat && this.#timer !== undefined) {
        timeout._idleTimeout = timeout._repeat;
        this.arm(start);
      } else if (this.#timer === fired) {
        timeout._destroyed = true;
        this.release();
      }
    }
  }

  #detach(): void {
    const timeout = this.#timeout;
    if (timeout[VIRTUAL] !== this) return;
    const { [CALLBACK]: callback, _idleTimeout, _timerArgs, _destroyed } = timeout;
    this.#detaching = true;
    clearTimeout(timeout);
    this.#detaching = false;
    unref.call(timeout);
    timeout[CALLBACK] = callback;
    timeout._idleTimeout = _idleTimeout;
    timeout._timerArgs = _timerArgs;
    timeout._destroyed = _destroyed;
  }
}

function libuvTime(loop: EventLoop, time: Nanos): number {
  return Math.floor((time - loop.startedAt) / MILLISECOND);
}

function timeoutIds(): { last: number; readonly timeouts: Map<number, NodeTimeout> } {
  return { last: 0, timeouts: new Map() };
}

/** Node cannot clear an immediate twice, so those that a program may clear are ours from the start. */
class Immediate extends HeldHandle {
  readonly #loop: EventLoop;

  constructor(loop: EventLoop, body: (this: Immediate) => void) {
    super();
    const bound = loop.bound(() => body.call(this));
    this.#loop = loop;
    loop.queue("check", () => loop.handles.delete(this) && bound());
    loop.handles.add(this);
  }

  override hasRef(): boolean {
    return this.holds() && this.#loop.handles.has(this);
  }

  [Symbol.dispose](): void {
    this.release();
  }

  release(): void {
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
    loop.timeout(loop.now + Math.max(1, ms as number) * MILLISECOND, abort);
    return controller.signal;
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

/** Node notes the time whenever it starts a timer, new or used, and `clearTimeout` takes the callback away. */
function takeOverTimeouts(): void {
  Object.defineProperty(TIMEOUT, "_onTimeout", {
    configurable: true,
    get(this: NodeTimeout) {
      return this[CALLBACK];
    },
    set(this: NodeTimeout, callback: Method | null) {
      this[CALLBACK] = callback;
      if (!callback) this[VIRTUAL]?.release();
      else if (this._destroyed !== false) isInserting = true;
    },
  });
  Object.defineProperty(TIMEOUT, "_idleStart", {
    configurable: true,
    get(this: NodeTimeout) {
      return this[START];
    },
    set(this: NodeTimeout, start: number | null) {
      const staysReal = this[START] !== null && this[VIRTUAL] === undefined;
      isInserting = false;
      this[START] = start;
      if (staysReal) return;
      this[VIRTUAL]?.release();
      this[VIRTUAL] = current.loop && new VirtualTimeout(current.loop, this);
    },
  });
  // `http.Agent` compares this clock with the start of a free socket's timer.
  wrap(
    internalBinding<object>("timers"),
    "getLibuvNow",
    (real) =>
      function () {
        const { loop } = current;
        return isInserting || loop === undefined ? real.call(this) : libuvTime(loop, loop.now);
      },
  );
  wrap(
    TIMEOUT,
    "refresh",
    (real) =>
      function () {
        const virtual = this[VIRTUAL];
        if (virtual !== undefined && !this[CALLBACK]) return this;
        if (virtual?.loop.alive) {
          this._destroyed = false;
          virtual.arm();
        } else if (virtual === undefined || virtual.loop.globals === globalThis) {
          // A client's library may keep one timer for all runs.
          if (virtual?.isHeld) ref.call(this);
          isInserting = true;
          real.call(this);
          isInserting = false;
        }
        return this;
      },
  );
  for (const name of ["ref", "unref"])
    wrap(
      TIMEOUT,
      name,
      (real) =>
        function () {
          if (this[VIRTUAL] === undefined) real.call(this);
          else this[VIRTUAL].isHeld = name === "ref";
          return this;
        },
    );
  wrap(
    TIMEOUT,
    "hasRef",
    (real) =>
      function () {
        return this[VIRTUAL]?.isHeld ?? real.call(this);
      },
  );
  wrap(
    TIMEOUT,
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
        const { _onImmediate, _argv } = this;
        clearImmediate(this);
        Object.defineProperty(Object.assign(this, { _onImmediate, _argv }), "_destroyed", {
          get: () => !loop.handles.has(immediate),
          // Node clears it once more, and takes it off its count of real ones again.
          set() {
            internalBinding<{ readonly immediateInfo: [count: number] }>("timers").immediateInfo[0]++;
            immediate.release();
          },
        });
      });
    },
  });
}
