/** What libuv is to a Node process, in virtual time. Each guest has one, and the workload's clients share one. */

import { AsyncResource, executionAsyncResource } from "node:async_hooks";
import { Agent } from "node:http";
import type { Script } from "node:vm";
import seedrandom from "seedrandom";
import type { SystemCall } from "../../../core/cluster.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { type Random, reseedsOf } from "../../../core/runtime/random.ts";
import {
  MICROSECOND,
  MILLISECOND,
  type Network,
  type Runtime,
  type Timer,
} from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { SocketFiles } from "../files/sockets.ts";
import type { Wire } from "../network/socket.ts";
import type { Remarks } from "../world/remarks.ts";
import type { SharedChanges } from "./modules/shared-changes.ts";
import { type Phase, Phases } from "./phases.ts";
import type { GuestRecorder } from "./recording/recorder.ts";
import type { Scheduler } from "./scheduler.ts";
import type { StallPoints } from "./stalls/points.ts";
import type { Watches } from "./stalls/watches.ts";
import type { Agenda } from "./threads/agenda.ts";

/** A timer, a socket or a request that is open. */
export interface Handle {
  /** Whether it keeps the process alive. */
  holds(): boolean;
  /** The process has ended. No callback may follow. */
  release(): void;
  /** The run is over, but the owner lives on and has to let go of it. */
  abandon?(): void;
  /** The process has nothing left to do. Only then does Node close its handles before it exits. */
  finish?(): void;
}

/** What the event loops of one run share. */
export interface Surroundings extends Wire {
  readonly scheduler: Scheduler;
  readonly remarks: Remarks;
  readonly sharedChanges: SharedChanges;
  /** The wall clock at the start of the run. */
  readonly epoch: Nanos;
  /** What a reading of a clock takes. */
  readonly readTime: Nanos;
  /** The program of a node has set a timer that is due after this time. */
  waits(node: string, time: Nanos): void;
  /** Faults that wait for a system call. */
  readonly callListeners: Set<(call: SystemCall) => void>;
  /** Faults that wait for a stall point. */
  readonly watches: Watches;
  /** Only in a run that records call sites. */
  recorder?: GuestRecorder;
}

/** Runs a function with the stores of AsyncLocalStorage that were kept earlier. */
export type Within = (body: () => void) => void;

export interface LoopRuntime extends Runtime {
  readonly node: string;
  readonly network: Network;
}

/** A callback that reads the clock more often waits for it: each further read takes a microsecond. */
const FREE_READS = 10_000;
/** Only so many readings of a callback take `readTime`, or a program that reads often would be overloaded. */
const SLOW_READS = 16;
/** A loop that runs more phases without a rest is polling, which would otherwise take an event for each microsecond. */
const QUICK_PHASES = 10_000;
/** So many are quick again when a timer or I/O reaches a loop that polls. */
const QUICK_REACTION = 8;
const POLLING: Nanos = 500 * MICROSECOND;

export class EventLoop {
  readonly runtime: LoopRuntime;
  readonly surroundings: Surroundings;
  readonly handles = new Set<Handle>();
  /** The queue of `process.nextTick`. */
  ticks: (() => void)[] = [];
  /** The instances of AsyncLocalStorage and the async hooks in use. Without any, callbacks need no context. */
  readonly storages = new Set<{ disable(): unknown }>();
  /** For how long the process has blocked, in all. */
  blocked: Nanos = 0;
  /** `http.globalAgent`, with Node's settings. */
  agent = new Agent({ keepAlive: true, scheduling: "lifo", timeout: 5_000 });
  /** `--max-http-header-size`. */
  maxHeaderSize: number | undefined;
  /** For the network's choices, so that they do not depend on how much the program draws. */
  readonly tcpRandom: Random;
  readonly startedAt: Nanos;
  /** Another loop if this is a worker thread. */
  readonly mainThread: EventLoop = this;
  /** Its timers, if its process may have other threads. */
  agenda: Agenda | undefined;
  /** Only the main thread of a guest has stall points. */
  stalls: StallPoints | undefined;
  alive = true;
  /** The latest error that a callback threw, and the context of that callback. */
  protected thrown: { readonly error: unknown; readonly resource: AsyncResource } | undefined;
  protected readonly phases = new Phases();
  readonly #seeds: Random;
  #seeded: Seeded;
  readonly #locals = new Map<unknown, unknown>();
  #windingDown = false;
  #isFrozen = false;
  #reads = 0;
  /** Monotonic time until which the process is blocked. */
  #busyUntil: Nanos = 0;
  /** The time that the program saw when the present phase began. */
  #phaseBegan: Nanos = 0;
  #quickPhases = QUICK_PHASES;
  /** The event that runs the next waiting callback. */
  #wake: { readonly delay: Nanos; readonly timer: Timer } | undefined;

  constructor(surroundings: Surroundings, runtime: LoopRuntime, random: Random) {
    this.surroundings = surroundings;
    this.runtime = runtime;
    this.#seeds = random;
    this.#seeded = seededFrom(random);
    this.tcpRandom = random.fork("tcp");
    this.startedAt = runtime.clock.monotonic();
  }

  /** Runs `body` as a callback of I/O: at once if the loop is waiting for some, and otherwise when it next polls. */
  run(body: () => void): void {
    // Timers that are due together are events of one instant, and nothing comes between them.
    if (this.phases.present === "timers" && this.#phaseBegan === this.now) this.queue("poll", body);
    else this.#arrive("poll", body);
  }

  /** Runs `body` as a callback when the loop next reaches `phase`, or at the end of the present one. */
  queue(phase: Phase | "present", body: () => void): void {
    if (!this.alive) return;
    if (!this.#windingDown) {
      this.phases.add(phase, body);
      this.#schedule();
    } else if (phase !== "check") this.ticks.push(body);
  }

  /** Runs `body` as the callback of a timer. `due` is a time as `now` gives it. */
  timeout(due: Nanos, body: () => void): Timer {
    this.surroundings.waits(this.runtime.node, due - this.now);
    this.stalls?.acted();
    return this.timer(due - this.now, () => {
      if (this.phases.present !== "timers" || due > this.#phaseBegan) this.#arrive("timers", body);
      else if (this.phases.isOver && this.#canEnter) this.enter(body);
      else this.queue("present", body);
    });
  }

  /** Ticks and promises follow a callback before any other. */
  protected enter(body: () => void): void {
    this.surroundings.scheduler.enter(this, body);
  }

  get #canEnter(): boolean {
    return this.alive && this.surroundings.scheduler.free && this.ahead === 0 && !this.#isFrozen;
  }

  /** While the loop is frozen, its callbacks wait in their phases. */
  freeze(isFrozen: boolean): void {
    this.#isFrozen = isFrozen;
    if (this.phases.size > 0) this.#schedule();
  }

  #arrive(phase: Phase, body: () => void): void {
    if (this.phases.size === 0 && this.#canEnter) {
      this.phases.skipTo(phase);
      this.#phaseBegan = this.now;
      this.enter(body);
    } else {
      this.#quickPhases = Math.max(this.#quickPhases, QUICK_REACTION);
      this.queue(phase, body);
    }
  }

  /** Time passes between two phases, so each finds all that was due when the one before it ran. */
  #schedule(): void {
    const delay = !this.phases.isOver ? 0 : this.#quickPhases > 0 ? MICROSECOND : POLLING;
    if (this.#wake !== undefined && this.#wake.delay <= delay) return;
    this.#wake?.timer.cancel();
    this.#wake = { delay, timer: this.timer(delay, this.#resume) };
  }

  readonly #resume = (): void => {
    this.#wake = undefined;
    if (!this.alive || this.#isFrozen) return;
    if (this.ahead === 0 || this.surroundings.scheduler.isNested) {
      if (this.phases.isOver) {
        this.#phaseBegan = this.now;
        this.#quickPhases--;
      }
      this.enter(this.phases.take());
    }
    if (this.phases.size > 0) this.#schedule();
    else this.#quickPhases = QUICK_PHASES;
  };

  guarded(body: () => void): void {
    try {
      body();
    } catch (error) {
      this.uncaught(error);
    }
  }

  /** What a client leaves uncaught ends the tester, as on any backend. */
  uncaught(error: unknown): void {
    if (this.alive && !this.#windingDown) this.surroundings.scheduler.abort(error);
  }

  /** Called for an unhandled rejection. */
  rejected(reason: unknown, _promise: unknown): void {
    this.uncaught(reason);
  }

  /** Ends the run without a verdict, even if the program catches what this throws. */
  refuse(what: string, remedy: string): never {
    const error = new UsageError(`${this.culprit()} uses ${what}, which is not simulated; ${remedy}`);
    if (this.alive) this.surroundings.scheduler.refuse(this.runtime.node, what, error);
    throw error;
  }

  /** The run goes on without `what`, and its result says so. */
  ignore(what: string, consequence: string): void {
    this.surroundings.remarks.omit({
      what,
      why: `ignored by the simulator: ${consequence}`,
      remark: `The simulator ignored ${what}: ${consequence}.`,
    });
  }

  /** Names in the verdict an option or flag of Linux that has no effect. */
  ignored(setting: string): void {
    this.surroundings.ignored(this.runtime.node, setting);
  }

  /** A system call has had an effect outside the process. A fault may end the process here, before its next call. */
  called(name: string, target: string, renamedFrom?: string): void {
    const { callListeners, recorder } = this.surroundings;
    this.stalls?.acted();
    recorder?.called(this.runtime.node, name, target, renamedFrom);
    if (callListeners.size === 0 || !this.alive) return;
    for (const listener of callListeners) listener({ node: this.runtime.node, name, target });
  }

  protected culprit(): string {
    return "a client";
  }

  get globals(): typeof globalThis {
    return globalThis;
  }

  /** Undefined without a file system. */
  get socketFiles(): SocketFiles | undefined {
    return undefined;
  }

  /** Runs a script in the program's realm. */
  evaluate(script: Script): unknown {
    return script.runInThisContext();
  }

  /** Gives a value that Node made the prototypes of the program's realm. */
  adopt<Value>(value: Value): Value {
    return value;
  }

  /** The one value that `make` gives for this loop. */
  local<Value>(make: (loop: this) => Value): Value {
    if (!this.#locals.has(make)) this.#locals.set(make, make(this));
    return this.#locals.get(make) as Value;
  }

  /** `body` with the present stores of AsyncLocalStorage. */
  bound<Args extends unknown[]>(body: (...args: Args) => void): (...args: Args) => void {
    if (this.storages.size === 0) return body;
    // `AsyncResource.bind` defines deprecated properties on each function, which costs more than the call.
    const resource = new AsyncResource("Guest");
    const loop = this;
    return function (this: unknown, ...args) {
      loop.#runIn(resource, body, this, args);
    };
  }

  /**
   * Keeps the present stores of AsyncLocalStorage for the callbacks of a handle, as Node does when it makes the handle.
   * A recorder still attributes each callback to the event that caused it.
   */
  keepContext(): Within {
    const resource = new AsyncResource("Guest");
    const continued = (cause: object, body: () => void): void => {
      this.surroundings.recorder?.calls.continues(cause);
      body();
    };
    return (body) =>
      this.storages.size === 0
        ? body()
        : this.#runIn(resource, continued, undefined, [executionAsyncResource(), body]);
  }

  #runIn<Args extends unknown[]>(
    resource: AsyncResource,
    body: (...args: Args) => void,
    self: unknown,
    args: Args,
  ): void {
    try {
      resource.runInAsyncScope(body, self, ...args);
    } catch (error) {
      if (this.thrown?.error !== error) this.thrown = { error, resource };
      throw error;
    }
  }

  /** Keeps the process alive until the function returned is called, which runs `body` as a callback. */
  callback<Args extends unknown[]>(body: (...args: Args) => void): (...args: Args) => void {
    const request: Handle = { holds: () => true, release() {} };
    const bound = this.bound(body);
    this.handles.add(request);
    return (...args) =>
      this.run(() => {
        this.handles.delete(request);
        bound(...args);
      });
  }

  /** Runs `body` as a callback of I/O after `delay`, and keeps the process alive until then. */
  after(delay: Nanos, body: () => void): void {
    if (delay === 0) this.soon("present", body);
    else this.timer(delay, this.callback(body));
  }

  /** As `after`, for a job of the thread pool, which a stall at `call` makes late. */
  pooled(call: string, delay: Nanos, body: () => void): void {
    this.after(delay, this.stalls?.late(call, body) ?? body);
  }

  /** As `queue`, with the present stores of AsyncLocalStorage. */
  soon(phase: Phase | "present", body: () => void): void {
    this.queue(phase, this.bound(body));
  }

  /** A timer of the host, counted from the time that the program sees. */
  timer(delay: Nanos, fire: () => void): Timer {
    return (this.agenda ?? this.runtime).timer(delay + this.ahead, fire);
  }

  /** A new callback begins. */
  begin(): void {
    this.#reads = 0;
  }

  /** Identifies the present phase. */
  get phaseBegan(): Nanos {
    return this.#phaseBegan;
  }

  /** What the monotonic clock shows to the program. */
  get now(): Nanos {
    return this.runtime.clock.monotonic() + this.ahead;
  }

  /** How long the process is still blocked by what it has done. */
  get ahead(): Nanos {
    return this.#busyUntil === 0 ? 0 : Math.max(0, this.#busyUntil - this.runtime.clock.monotonic());
  }

  /** The process blocks: its clock moves on, and its next callback waits. */
  block(duration: Nanos): void {
    this.#busyUntil = this.now + Math.ceil(duration);
    this.blocked += duration;
  }

  /** The program reads the monotonic clock. */
  monotonic(): Nanos {
    this.stalls?.acted();
    if (++this.#reads > FREE_READS) this.block(MICROSECOND);
    const { readTime } = this.surroundings;
    if (readTime > 0 && this.#reads > 1 && this.#reads <= SLOW_READS && this.runtime.node !== CLIENTS)
      this.block(readTime);
    return this.now;
  }

  /** The program reads the wall clock: milliseconds since 1970. */
  wallMs(): number {
    const { clock } = this.runtime;
    return (clock.wall() + (this.monotonic() - clock.monotonic())) / MILLISECOND;
  }

  /** Milliseconds since the process started. */
  uptimeMs(): number {
    return (this.monotonic() - this.startedAt) / MILLISECOND;
  }

  get #random(): seedrandom.PRNG {
    if (this.#seeded.reseeds !== reseedsOf(this.#seeds)) this.#seeded = seededFrom(this.#seeds);
    return this.#seeded.generator;
  }

  /** Uniform in [0, 1). */
  random(): number {
    return this.#random.double();
  }

  fill(bytes: Uint8Array): void {
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.#random.quick() * 256;
  }

  /** Whether nothing keeps the process alive. */
  get idle(): boolean {
    for (const handle of this.handles) if (handle.holds()) return false;
    return true;
  }

  /** Closes the sockets of a program that outlives the run. What it throws meanwhile does not count. */
  windDown(): void {
    this.#windingDown = true;
    for (const handle of [...this.handles]) this.guarded(() => handle.abandon?.());
  }

  /** No callback runs any more. Peers see the sockets close. */
  end(): void {
    if (!this.alive) return;
    this.alive = false;
    this.ticks.length = 0;
    for (const handle of [...this.handles]) handle.release();
    this.handles.clear();
  }
}

interface Seeded {
  readonly generator: seedrandom.PRNG;
  readonly reseeds: number;
}

function seededFrom(seeds: Random): Seeded {
  return { generator: seedrandom.alea(`${seeds.next()} ${seeds.next()}`), reseeds: reseedsOf(seeds) };
}
