/**
 * Clients that know all nodes. A request that fails because of its node, or hangs, is attempted again at another node
 * until its timeout ends. Each attempt is an operation of its own, which the workload draws anew with the same function,
 * because checkers rely on values that are written only once.
 *
 * Each node has a circuit breaker for each function. While the breaker is open, the node still gets its share of the
 * requests, which shows when it has recovered, but those requests also go to another node at once.
 */
import type { Nanos, Op, Thread } from "../history/op.ts";
import { MILLISECOND } from "../runtime/runtime.ts";
import { isPlain, lacksSpace, symptomOf } from "../timeline/symptoms.ts";

/** An attempt hangs once it has taken both this share of the timeout and this multiple of its function's usual latency. */
export const HANGING = { ofTimeout: 0.2, ofLatency: 3 };
/** While no node serves, each node gets one retry at a time, after this pause. */
const BACKOFF: Nanos = 250 * MILLISECOND;
const WRONG_ROLE = /\b(?:leader|primary|master|follower|standby|backup|redirect)|: (?:30[1278]|421)\b/i;

export interface OpenRequest {
  readonly f: string;
  /** The index of its first invocation. */
  readonly first: number;
  readonly deadline: Nanos;
  /** The node of its latest attempt, and that attempt's index. */
  node: number;
  latest: number;
  isSettled: boolean;
}

interface Attempt {
  readonly request: OpenRequest;
  readonly index: number;
  readonly sent: Nanos;
  readonly breaker: Breaker;
  /** Infinity once the attempt has been found to hang. */
  hangsAt: Nanos;
}

interface Breaker {
  /** Undefined while the node serves. */
  openedAt: Nanos | undefined;
  /** When the latest attempt that the node has served was sent. */
  servedAt: Nanos;
  pending: number;
}

/** What the clients know about one function. */
interface Route {
  readonly breakers: readonly Breaker[];
  /** The requests that need another attempt. */
  readonly waiting: Set<OpenRequest>;
  /** A moving average. */
  latency?: Nanos;
}

/** Nodes are numbered from 0, and thread t talks to node t modulo their number. */
export class Failover {
  /** By the index of a later attempt's invocation, the index of its request's first invocation. */
  readonly retries = new Map<number, number>();
  readonly #nodes: number;
  readonly #timeout: Nanos;
  readonly #hasFaults: boolean;
  readonly #routes = new Map<string, Route>();
  readonly #pending = new Map<Thread, Attempt>();

  /** Without faults, a slow node is overloaded, and further attempts would take a share of the capacity. */
  constructor(nodes: number, timeout: Nanos, hasFaults: boolean) {
    this.#hasFaults = hasFaults;
    this.#nodes = nodes;
    this.#timeout = timeout;
  }

  isAvoided(node: number): boolean {
    return [...this.#routes.values()].some(({ breakers }) => breakers[node]?.openedAt !== undefined);
  }

  /** Whether some request waits for another attempt. */
  get hasWaiting(): boolean {
    return this.#routes.values().some(({ waiting }) => waiting.size > 0);
  }

  /** Notes what hangs or has timed out by now. Returns when to look again; undefined if no request is open. */
  advance(now: Nanos): Nanos | undefined {
    let next = Infinity;
    for (const attempt of this.#pending.values()) {
      if (attempt.hangsAt <= now) {
        attempt.hangsAt = Infinity;
        this.#giveUp(attempt, now);
      }
      if (!attempt.request.isSettled) next = Math.min(next, attempt.hangsAt);
    }
    for (const { waiting } of this.#routes.values()) {
      for (const request of waiting) {
        if (request.deadline > now) break;
        waiting.delete(request);
      }
      if (waiting.size > 0) next = Math.min(next, now + BACKOFF);
    }
    return next === Infinity ? undefined : next;
  }

  /** For each function, the request that has waited longest, with each node that it may try now. */
  *choices(now: Nanos): Iterable<readonly [OpenRequest, node: number]> {
    for (const { waiting, breakers } of this.#routes.values()) {
      const [request] = waiting;
      if (request === undefined) continue;
      const isAnyServing = breakers.some(({ openedAt }) => openedAt === undefined);
      for (let i = 1; i <= this.#nodes; i++) {
        const node = (request.node + i) % this.#nodes;
        const { openedAt, pending } = breakers[node] as Breaker;
        if (openedAt === undefined || (!isAnyServing && pending === 0 && now >= openedAt + BACKOFF))
          yield [request, node];
      }
    }
  }

  /** Takes the first invocation of a request, which gets further attempts until the deadline. */
  begin(event: Op, thread: Thread, deadline: Nanos): void {
    const { f, index } = event;
    const request = { f, first: index, deadline, node: 0, latest: index, isSettled: deadline <= event.time };
    const { breaker } = this.#attempt(event, thread, request);
    const { breakers, waiting } = this.#routeOf(f);
    const hasAlternative =
      breaker.openedAt !== undefined && breakers.some(({ openedAt }) => openedAt === undefined);
    if (hasAlternative && !request.isSettled) waiting.add(request);
  }

  retry(event: Op, thread: Thread, request: OpenRequest): void {
    this.retries.set(event.index, request.first);
    this.#routeOf(request.f).waiting.delete(request);
    this.#attempt(event, thread, request);
  }

  complete(event: Op, thread: Thread): void {
    const attempt = this.#pending.get(thread);
    if (attempt === undefined) return;
    this.#pending.delete(thread);
    const { request, breaker, sent } = attempt;
    const route = this.#routeOf(request.f);
    breaker.pending--;
    if (blamesNode(event)) {
      this.#giveUp(attempt, event.time);
      return;
    }
    const elapsed = event.time - sent;
    route.latency = 0.9 * (route.latency ?? elapsed) + 0.1 * elapsed;
    breaker.openedAt = undefined;
    breaker.servedAt = Math.max(breaker.servedAt, sent);
    request.isSettled = true;
    route.waiting.delete(request);
  }

  #attempt({ index, time }: Op, thread: Thread, request: OpenRequest): Attempt {
    const { breakers, latency = HANGING.ofTimeout * this.#timeout } = this.#routeOf(request.f);
    request.node = thread % this.#nodes;
    request.latest = index;
    const breaker = breakers[request.node] as Breaker;
    breaker.pending++;
    const patience =
      this.#nodes > 1 && this.#hasFaults
        ? Math.max(HANGING.ofTimeout * this.#timeout, HANGING.ofLatency * latency)
        : this.#timeout;
    const attempt = { request, index, sent: time, breaker, hangsAt: time + Math.round(patience) };
    this.#pending.set(thread, attempt);
    return attempt;
  }

  #giveUp({ request, index, breaker, sent }: Attempt, now: Nanos): void {
    // An attempt that was lost in an outage says nothing about a node that has served a later attempt.
    if (sent >= breaker.servedAt) breaker.openedAt = now;
    if (!request.isSettled && request.latest === index) this.#routeOf(request.f).waiting.add(request);
  }

  #routeOf(f: string): Route {
    const route = this.#routes.get(f) ?? {
      breakers: Array.from({ length: this.#nodes }, () => ({
        openedAt: undefined,
        servedAt: -1,
        pending: 0,
      })),
      waiting: new Set(),
    };
    this.#routes.set(f, route);
    return route;
  }
}

/** Only the error itself can blame the node. Conflicts also come in rows, and a retry of those would add to the load. */
function blamesNode(event: Op): boolean {
  if (event.type !== "fail" && event.type !== "info") return false;
  const { type, error = "" } = event;
  const symptom = symptomOf(type, error);
  return symptom !== undefined && !lacksSpace(error) && (isPlain(symptom) || WRONG_ROLE.test(error));
}
