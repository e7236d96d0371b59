/**
 * Runs a world with guests in it. After each callback, its ticks and promises are drained at once, by the function that
 * Node itself calls between two timers. So all that runs belongs to the current event loop, and no real callback comes
 * in between. The real event loop turns only between two slices of events, which no guest can notice.
 */
import { AsyncResource } from "node:async_hooks";
import http from "node:http";
import { setImmediate } from "node:timers";
import { Script } from "node:vm";
import { MessageChannel } from "node:worker_threads";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { realNow } from "../../cpu-time.ts";
import type { RunVerdict, World } from "../world/world.ts";
import { current, reinstatePatches } from "./current.ts";
import { debugging } from "./debugger.ts";
import type { EventLoop } from "./event-loop.ts";
import { rejections } from "./patches/ticks.ts";
import { detachTimers } from "./patches/timers.ts";
import { allowStartup, nextEvent, unwatch, unwatched, watch } from "./watchdog.ts";

const runMicrotasks = (process as unknown as { _tickCallback(): void })._tickCallback;
const SLICE_MS = 200;
/** The limit in real time for a slice that waits forever. */
const TIMEOUT_MS = 600_000;
/** How long a process counts as starting. */
const STARTUP: Nanos = 100 * MILLISECOND;
/** Events for which a run goes on. */
const AFTER_REFUSAL = 5_000;
/** Node's default. Programs log the errors of their sockets, and a library such as Babel raises the limit when it loads. */
const STACK_FRAMES = 10;
const SLICE = Symbol.for("faultline.slice");
const callSlice = new Script('globalThis[Symbol.for("faultline.slice")]()', { filename: "faultline:slice" });

/** Called with the loop whose callback never returned, and the stack that it was last seen with. */
export type Stuck = (loop: EventLoop, stack: readonly string[]) => void;

export class Scheduler {
  /** By host, the first thing that was refused. */
  readonly needs = new Map<string, string>();
  readonly #world: World;
  readonly #stuck: Stuck;
  /** Current whenever no guest is. */
  #clients: EventLoop | undefined;
  /** Whether a guest can be entered: within an event, and outside all callbacks of guests and all promises. */
  #free = false;
  #aborted: { readonly error: unknown } | undefined;
  /** Threads that wait on the stack, the innermost last. */
  readonly #blocked: EventLoop[] = [];
  readonly #refused = new Map<string, UsageError>();
  #lastEvent = Infinity;
  #cleanups: (() => void)[] = [];
  readonly #awaited: (() => Promise<void>)[] = [];
  /** Set when the watchdog has ended a callback of this slice. */
  #interruption:
    | { readonly loop: EventLoop; readonly stack: readonly string[]; isReported: boolean }
    | undefined;

  constructor(world: World, stuck: Stuck) {
    this.#world = world;
    this.#stuck = stuck;
  }

  get free(): boolean {
    return this.#free;
  }

  /** Whether callbacks run on top of a blocked thread, ahead of the world's time. */
  get isNested(): boolean {
    return this.#blocked.length > 0;
  }

  isBlocked(thread: EventLoop): boolean {
    return this.#blocked.includes(thread);
  }

  /** Within `body`, the other threads of a process can be entered, although `thread` is in a callback. */
  whileBlocked(thread: EventLoop, body: () => void): void {
    this.#blocked.push(thread);
    try {
      body();
    } finally {
      this.#blocked.pop();
    }
  }

  /** Makes `run` reject after the present event. The first error counts. */
  abort(error: unknown): void {
    this.#aborted ??= { error };
  }

  /** Makes `run` reject a little later, so that one error names all that a program needs while it starts. */
  refuse(host: string, what: string, error: UsageError): void {
    if (this.#aborted === undefined && !this.needs.has(host)) this.needs.set(host, what);
    if (this.#aborted !== undefined || this.#refused.has(what)) return;
    this.#refused.set(what, error);
    this.#lastEvent = Math.min(this.#lastEvent, this.#world.events + AFTER_REFUSAL);
  }

  /** Calls `wait` after the present event, in real time. No further event runs until it resolves. */
  waitFor(wait: () => Promise<void>): void {
    this.#awaited.push(wait);
  }

  /** Runs `cleanup` when no code of a guest is on the stack. */
  later(cleanup: () => void): void {
    this.#cleanups.push(cleanup);
  }

  /** Runs a callback, with all that follows from it at once. Needs `free` or `isNested`. */
  enter(loop: EventLoop, body: () => void): void {
    const clients = this.#clients as EventLoop;
    const blocked = this.#blocked.at(-1);
    this.#free = false;
    if (loop === clients) {
      loop.guarded(body);
      this.#drain(loop);
      this.#free = true;
      return;
    }
    // One event may concern both ends of a connection.
    if (blocked === undefined) this.#drain(clients);
    this.#switchTo(loop);
    debugging.active?.entering(loop.runtime.node, this.#world.now);
    if (loop.runtime.clock.monotonic() - loop.startedAt < STARTUP) allowStartup();
    // A scope of its own keeps `enterWith` from outliving the callback.
    if (loop.storages.size === 0) loop.guarded(body);
    else new AsyncResource("Guest").runInAsyncScope(loop.guarded, loop, body);
    // The promises of a blocked main thread have to wait. A worker has drained its own.
    if (blocked === undefined || !this.isBlocked(loop.mainThread)) this.#drain(loop);
    this.#switchTo(blocked ?? clients);
    this.#free = blocked === undefined;
  }

  /** As `World.run`. */
  async run(clients: EventLoop, done: () => boolean, limit: Nanos): Promise<RunVerdict> {
    for (;;) {
      const verdict = await this.slice(clients, () => this.#steps(clients, done, limit));
      for (const wait of this.#awaited.splice(0)) await wait();
      if (this.#refused.size > 0 && (this.#aborted ?? verdict) !== undefined)
        throw new UsageError(Array.from(this.#refused.values(), ({ message }) => message).join("\n"));
      if (this.#aborted !== undefined) throw this.#aborted.error;
      if (verdict !== undefined) return verdict;
    }
  }

  /** Runs `body` in a turn of the real event loop, with `clients` current. Undefined if it had to be interrupted. */
  slice<Result>(clients: EventLoop, body: () => Result): Promise<Result | undefined> {
    this.#clients = clients;
    return new Promise((resolve, reject) => {
      let end: () => void;
      let outcome = (): void => resolve(undefined);
      inTwoCallbacks(
        () => {
          end = this.#begin(clients);
          try {
            const result = this.#limited(clients, body);
            outcome = () => resolve(result);
          } catch (error) {
            if (this.#interruption === undefined) outcome = () => reject(error);
          }
          end();
        },
        () => {
          end();
          outcome();
        },
      );
    });
  }

  /** Returns what ends the slice, once. */
  #begin(clients: EventLoop): () => void {
    this.#interruption = undefined;
    watch((stack) => {
      this.#interruption = { loop: current.loop ?? clients, stack, isReported: false };
      current.loop = undefined;
    });
    const restore = reinstatePatches();
    const realAgent = http.globalAgent;
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = STACK_FRAMES;
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      unwatch();
      this.#reportInterruption();
      restore();
      this.#free = false;
      this.#blocked.length = 0;
      current.loop = undefined;
      http.globalAgent = realAgent;
      Error.stackTraceLimit = stackTraceLimit;
      Object.defineProperty(globalThis, SLICE, { value: undefined });
      detachTimers();
      for (const cleanup of this.#cleanups.splice(0)) cleanup();
    };
  }

  #limited<Result>(clients: EventLoop, body: () => Result): Result {
    const value = (): Result => {
      this.#switchTo(clients);
      const result = body();
      this.#drain(clients);
      return result;
    };
    Object.defineProperty(globalThis, SLICE, { value, configurable: true });
    // A person may pause for any time, and wants to see an endless loop for themselves.
    if (debugging.active) return unwatched(() => callSlice.runInThisContext({ displayErrors: false }));
    try {
      return callSlice.runInThisContext({ timeout: TIMEOUT_MS, displayErrors: false }) as Result;
    } catch (error) {
      if (Object(error).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      throw new UsageError(
        `one event of the simulation did not end within ${TIMEOUT_MS / 60_000} minutes, but hardly used the processor; run again when the machine is less busy`,
      );
    }
  }

  /** Whether there was one to report. */
  #reportInterruption(): boolean {
    const interruption = this.#interruption;
    if (interruption === undefined || interruption.isReported) return false;
    interruption.isReported = true;
    current.loop = interruption.loop;
    this.#stuck(interruption.loop, interruption.stack);
    return true;
  }

  #steps(clients: EventLoop, done: () => boolean, limit: Nanos): RunVerdict | undefined {
    const world = this.#world;
    const until = realNow() + SLICE_MS;
    let before = 0;
    const stepped = (): boolean => world.events !== before;
    this.#drain(clients);
    while (this.#aborted === undefined && this.#interruption === undefined && realNow() < until) {
      if (this.#awaited.length > 0) break;
      nextEvent();
      if (done() || world.events > this.#lastEvent) return "done";
      before = world.events;
      this.#free = true;
      const verdict = world.runUntil(stepped, limit);
      this.#free = false;
      this.#drain(clients);
      clients.begin();
      if (verdict !== "done") return verdict;
    }
    return undefined;
  }

  #switchTo(loop: EventLoop): void {
    current.loop = loop;
    http.globalAgent = loop.agent;
    loop.begin();
  }

  /** In Node's order: ticks, promises, and when neither is left, the rejections that nobody handled. */
  #drain(loop: EventLoop): void {
    do {
      while (loop.ticks.length > 0) {
        const { ticks } = loop;
        loop.ticks = [];
        for (const tick of ticks) if (loop.alive) loop.guarded(tick);
      }
      runMicrotasks();
      if (this.#reportInterruption()) break;
      if (loop.ticks.length > 0 || rejections.size === 0) continue;
      for (const [promise, [reason, within]] of rejections) {
        rejections.delete(promise);
        within(() => loop.rejected(reason, promise));
      }
      runMicrotasks();
    } while (!this.#reportInterruption() && (loop.ticks.length > 0 || rejections.size > 0));
    detachTimers();
  }
}

let channel: MessageChannel | undefined;
const waiting: (() => void)[] = [];

/** As a closure of the first call below, it would keep that call's run alive. */
function runWaiting(): void {
  if (waiting.length === 1) channel?.port1.unref();
  waiting.shift()?.();
}

/**
 * Runs `first` and then `second`, after a turn of the real event loop and outside all promises, within which promises
 * cannot be drained. They are messages to this thread: unlike timers, a port survives a callback that is cut off.
 */
function inTwoCallbacks(first: () => void, second: () => void): void {
  if (channel === undefined) {
    channel = new MessageChannel();
    channel.port1.on("message", runWaiting);
  }
  const { port1, port2 } = channel;
  setImmediate(() => {
    port1.ref();
    waiting.push(first, second);
    port2.postMessage(0);
    port2.postMessage(0);
  });
}
