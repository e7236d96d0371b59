/** The calls that one operation makes to etcd's API, and whether any of them may have changed the store. */
import type { Nanos } from "../../../core/history/op.ts";
import type { Runtime, Timer } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { ApiError, type KvRequest, type KvResponse, type Watch } from "../../etcd/client/api.ts";
import type { WatchCreateRequest, WatchEvent } from "../../etcd/client/request.ts";
import type { KvConnection } from "./connection.ts";
import { KvError } from "./protocol.ts";

export interface KvRules {
  /** On the runtime's monotonic clock. Calls that still wait then are rejected. */
  readonly deadline?: Nanos;
  /** Whether the operation is declared to change nothing. */
  readonly isRead?: boolean;
}

export class KvCalls {
  readonly #store: KvConnection;
  readonly #runtime: Runtime;
  readonly #rules: KvRules;
  /** What rejects each call that waits. */
  readonly #waiting = new Set<() => void>();
  readonly #watches: Watch[] = [];
  #timer: Timer | undefined;
  #isOver = false;
  /** The requests that may have changed something, those under way included. */
  #writes = 0;

  constructor(store: KvConnection, runtime: Runtime, rules: KvRules = {}) {
    this.#store = store;
    this.#runtime = runtime;
    this.#rules = rules;
  }

  get mayHaveWritten(): boolean {
    return this.#writes > 0;
  }

  /** `method` is the user's call, for errors. Rejects with KvError or UsageError. */
  send<R extends KvRequest>(method: string, request: R): Promise<KvResponse<R["kind"]>> {
    const writes = changes(request);
    return this.#inTime(method, writes, async () => {
      const api = this.#store.api();
      if (writes && this.#rules.isRead)
        throw new UsageError(`kv.${method} may change the store; declare the operation with write()`);
      if (writes) this.#writes++;
      try {
        const response = await api.request(request);
        if (writes && tookReadingBranch(request, response as KvResponse)) this.#writes--;
        return response;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (writes && error.definite) this.#writes--;
        throw new KvError(method, error.code, error.message, !writes || error.definite);
      }
    });
  }

  /** Resolves, once the node has confirmed the watch, to a function that waits for the next event. */
  async watch(request: WatchCreateRequest): Promise<() => Promise<WatchEvent>> {
    const events: WatchEvent[] = [];
    let isCreated = false;
    let failure: KvError | undefined;
    let news = Promise.withResolvers<void>();
    const announce = (): void => {
      news.resolve();
      news = Promise.withResolvers();
    };
    const until = async <T>(find: () => T | undefined): Promise<T> => {
      for (let found = find(); ; found = find()) {
        if (found !== undefined) return found;
        if (failure !== undefined) throw failure;
        await news.promise;
      }
    };
    await this.#inTime("watch", false, async () => {
      const watch = this.#store.api().watch(request, {
        response({ kind, events: heard, compactRevision }) {
          isCreated ||= kind === "created";
          for (const event of heard) events.push(event);
          if (compactRevision > 0) {
            const why = `the revisions before ${compactRevision} have been compacted`;
            failure ??= new KvError("watch", "OUT_OF_RANGE", why, true);
          }
          announce();
        },
        ended(reason) {
          failure ??= new KvError("watch", "UNAVAILABLE", reason, true);
          announce();
        },
      });
      this.#watches.push(watch);
      await until(() => isCreated || undefined);
    });
    return () => this.#inTime("watch", false, () => until(() => events.shift()));
  }

  /** From now on nothing is sent, so that the outcome of the operation stays true. */
  end(): void {
    this.#isOver = true;
    this.#timer?.cancel();
    for (const watch of this.#watches.splice(0)) watch.cancel();
  }

  #inTime<T>(method: string, writes: boolean, call: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      // A late call never settles. If it were rejected at once, a loop of retries would never yield.
      if (this.#isOver || this.#store.isClosed) return;
      const { deadline } = this.#rules;
      if (deadline !== undefined)
        this.#timer ??= this.#runtime.timer(Math.max(0, deadline - this.#runtime.clock.monotonic()), () => {
          this.end();
          for (const expire of this.#waiting) expire();
        });
      const expire = (): void => reject(new KvError(method, "DEADLINE_EXCEEDED", "timed out", !writes));
      this.#waiting.add(expire);
      call()
        .finally(() => this.#waiting.delete(expire))
        .then(resolve, reject);
    });
  }
}

function changes(request: KvRequest): boolean {
  if (request.kind === "txn") return [...request.success, ...request.failure].some(changes);
  return request.kind !== "range" && request.kind !== "lease-time-to-live";
}

function tookReadingBranch(request: KvRequest, response: KvResponse): boolean {
  if (request.kind !== "txn" || response.kind !== "txn") return false;
  return !(response.succeeded ? request.success : request.failure).some(changes);
}
