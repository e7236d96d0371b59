/**
 * Follows the calls that the user's code makes, through promises, ticks and timers. A driver may queue a call and write
 * it later, even within another call, so this only collects evidence: attribution.ts draws the conclusions.
 */
import {
  AsyncLocalStorage,
  AsyncResource,
  createHook,
  executionAsyncId,
  executionAsyncResource,
} from "node:async_hooks";
import type { CallSite } from "../../../../core/cluster/call-site.ts";
import { current } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { type Stack, StackReader } from "./frames.ts";

/** A request that a guest serves. */
export interface Incoming {
  /** Missing until the request is complete. */
  exchange?: number;
  /** The latest call into a package that was made for it. */
  latest?: Call;
}

/** Null in work that no request has started, and undefined if it is not known, as in a driver's callback. */
type Serving = Incoming | null | undefined;

export interface Call {
  readonly site: CallSite;
  readonly serving: Serving;
  /** The packages that the call entered before it returned. */
  readonly packages: Set<string>;
  /** The callback in which it was made. */
  turn: number;
  /** How many of its promises have not settled. */
  promises: number;
  /** How many continuations of the user's code wait for them. */
  awaits: number;
}

/** What was going on in a guest when it wrote something. */
export interface Evidence {
  /** Grows with time. */
  readonly order: number;
  /** The call on the stack, or else the one from which this callback descends. */
  readonly cause: Call | undefined;
  readonly isOnStack: boolean;
  /** The unfinished calls into the packages that write. */
  readonly waiting: readonly Call[];
}

export class CallTracker {
  readonly #stacks = new StackReader();
  /** A loop with a storage gives each of its callbacks the context in which it was scheduled. */
  readonly #mark = new AsyncLocalStorage<unknown>();
  readonly #causes = new WeakMap<object, Call>();
  readonly #waiting = new WeakMap<EventLoop, Set<Call>>();
  readonly #promises = new Map<number, Call>();
  /** The promises of an `await` or a `then` in the user's code, by the call that they wait for. */
  readonly #continuations = new Map<number, Call>();
  readonly #servings = new WeakMap<object, Serving>();
  /** An HTTP parser calls back in a context of its own, for the input that was read last. */
  readonly #parsers = new WeakSet<object>();
  #input: Serving;
  #latest: Call | undefined;
  #order = 0;

  readonly #created = (id: number, type: string, trigger: number, resource: object): void => {
    if (type.startsWith("HTTP")) this.#parsers.add(resource);
    // A native resource, such as a parser, serves many calls.
    const inherits = type === "PROMISE" || resource instanceof AsyncResource;
    const waiting = inherits && current.loop && this.#waiting.get(current.loop);
    if (!waiting) return;
    this.#servings.set(resource, this.#serving());
    const stack = this.#stacks.read(this.#hooks.init);
    // The promise of an async function is made at its head, which is no call. But a query builder that the function
    // returns is started in the context of that promise.
    if (stack.site && stack.isInnermost && type === "PROMISE" && trigger === executionAsyncId())
      return void this.#causes.set(resource, this.#callAt(this.#stacks.returnOf(stack.site)));
    const awaited = stack.site && stack.isInnermost ? this.#promises.get(trigger) : undefined;
    if (awaited !== undefined) {
      this.#continuations.set(id, awaited);
      awaited.awaits++;
    }
    const call = this.#callOf(stack);
    if (call === undefined) return;
    this.#causes.set(resource, call);
    if (type !== "PROMISE" || stack.isInnermost || call.turn !== executionAsyncId()) return;
    this.#promises.set(id, call);
    call.promises++;
    waiting.add(call);
    if (call.serving && call.packages.size > 0) call.serving.latest = call;
  };

  readonly #resolved = (id: number): void => {
    const [call, awaited] = [this.#promises.get(id), this.#continuations.get(id)];
    const waiting = current.loop && this.#waiting.get(current.loop);
    this.#promises.delete(id);
    this.#continuations.delete(id);
    if (call && --call.promises === 0) waiting?.delete(call);
    // A call is over when its caller goes on, even if it leaves a promise that lasts as long as a connection.
    if (awaited && --awaited.awaits === 0) waiting?.delete(awaited);
  };

  readonly #hooks = { init: guarded(this.#created), promiseResolve: guarded(this.#resolved) };
  readonly #hook = createHook(this.#hooks);

  follow(loop: EventLoop): void {
    loop.storages.add(this.#mark);
    this.#waiting.set(loop, new Set());
    this.#hook.enable();
  }

  stop(): void {
    this.#hook.disable();
  }

  /** The present callback is for input, and so no longer a part of the call that opened its socket. */
  received(request: Incoming | undefined): void {
    if (current.loop === undefined || !this.#waiting.has(current.loop)) return;
    this.#input = request;
    this.#servings.set(executionAsyncResource(), request);
    this.#causes.delete(executionAsyncResource());
  }

  /** The present context has the request and the call of `resource`, whose callback has just entered it. */
  continues(resource: object): void {
    const own = executionAsyncResource();
    const call = this.#causes.get(resource);
    this.#servings.set(own, this.#serving(resource));
    if (call === undefined) this.#causes.delete(own);
    else this.#causes.set(own, call);
  }

  /** Undefined unless a guest that is followed is running. */
  evidence(): Evidence | undefined {
    const calls = current.loop && this.#waiting.get(current.loop);
    if (calls === undefined) return undefined;
    const stack = this.#stacks.read(this.evidence);
    const cause = this.#callOf(stack);
    const packages = [...stack.packages, ...(cause?.packages ?? [])];
    const waiting = [...calls].filter((call) => packages.some((name) => call.packages.has(name)));
    return { order: this.#order++, cause, isOnStack: stack.site !== undefined, waiting };
  }

  #serving(resource: object = executionAsyncResource()): Serving {
    if (this.#parsers.has(resource)) return this.#input;
    return this.#servings.has(resource) ? this.#servings.get(resource) : null;
  }

  #callAt(site: CallSite): Call {
    return {
      site,
      serving: this.#serving(),
      packages: new Set(),
      turn: executionAsyncId(),
      promises: 0,
      awaits: 0,
    };
  }

  #callOf({ site, packages }: Stack): Call | undefined {
    const turn = executionAsyncId();
    if (site !== undefined && (this.#latest?.site !== site || this.#latest.turn !== turn))
      this.#latest = this.#callAt(site);
    // A file stream writes what it has buffered when an earlier write is done.
    if (site === undefined && packages.includes("fs")) return undefined;
    const call = site === undefined ? this.#causes.get(executionAsyncResource()) : this.#latest;
    // A query builder starts in the callback after the `await` of it.
    if (call?.packages.size === 0 && packages.length > 0) call.turn = turn;
    if (call?.turn === turn) for (const name of packages) call.packages.add(name);
    return call;
  }
}

/** An exception in a hook would end the tester, and the program's stack may be about to overflow. */
function guarded<Args extends unknown[]>(hook: (...args: Args) => void): (...args: Args) => void {
  return (...args) => {
    try {
      hook(...args);
    } catch {}
  };
}
