/**
 * An open-loop load, as wrk2 makes it: requests are due at a steady rate, whether or not earlier ones have returned. A
 * client that waits for each response stops asking while the system stalls, and so hides the stall from percentiles of
 * latency. That mistake is known as coordinated omission.
 *
 * The requests go to the nodes in turn. Each node has a queue, in which a request waits until a client thread of that node
 * is free, so a node that hangs delays its whole share of the load. A request that has waited for the whole timeout is
 * never sent. Only a node that refuses its requests loses its queue to the other nodes, since real clients move on too.
 * With `clientFailover`, so does a node that hangs, and a request that was sent in vain is attempted again.
 */
import type { Context, OpGenerator, Step } from "../generator/generator.ts";
import { restricted } from "../generator/scope.ts";
import { Wrapper } from "../generator/wrappers.ts";
import type { Nanos, Op, Signature, Thread } from "../history/op.ts";
import type { Plan } from "../plan.ts";
import { SECOND } from "../runtime/runtime.ts";
import { Failover, type OpenRequest } from "./failover.ts";

/** What became of the requests that were due in the planned duration of one load. */
export interface Arrivals {
  readonly from: Nanos;
  readonly until: Nanos;
  /** By the index of an invocation, the time at which it was due. */
  readonly sent: ReadonlyMap<number, Nanos>;
  /** With `clientFailover`: by the index of a later attempt's invocation, the index of its request's first invocation. */
  readonly retries?: ReadonlyMap<number, number>;
  /** The indexes of the invocations that were due while all clients of their node were busy. */
  readonly queued?: ReadonlySet<number>;
  /** The times of the requests that found no free client in time. */
  readonly unsent: readonly Nanos[];
  /** How often the workload had no request to make, as when a client holds a lock. */
  readonly heldBack: number;
}

/** Whether a request that failed after this time has run out of time, rather than been refused. */
function hasTimedOut(elapsed: Nanos, timeout: Nanos): boolean {
  return elapsed >= 0.9 * timeout;
}

export function isOpenLoop({
  arrivalProcess,
  rate,
  script,
}: Pick<Plan, "arrivalProcess" | "rate" | "script">): boolean {
  return arrivalProcess === "steady" && rate > 0 && script === undefined;
}

/** Requests are numbered from 0, and the queue of request k is k modulo the number of queues. */
export class ArrivalQueues {
  readonly failover: Failover | undefined;
  readonly #from: Nanos;
  readonly #duration: Nanos;
  readonly #timeout: Nanos;
  readonly #burstSize: number;
  /** The number of requests in the planned duration. */
  readonly #count: number;
  readonly #isOver: (time: Nanos) => boolean;
  /** For each queue, the number of its oldest request. */
  readonly #heads: number[];
  readonly #isRefusing: boolean[];
  /** For each queue, the last time at which a request was due and no client was free. */
  readonly #busyAt = new Map<number, Nanos>();
  readonly #queued = new Set<number>();
  readonly #sentAt = new Map<Thread, Nanos>();
  readonly #sent = new Map<number, Nanos>();
  readonly #unsent: Nanos[] = [];
  #heldBack = 0;

  /** Until the load `isOver`, requests go on being due after the plan's duration, but `arrivals` leaves those out. */
  constructor(plan: Plan, nodes: number, from: Nanos, isOver: (time: Nanos) => boolean) {
    this.#from = from;
    this.#duration = Math.round(plan.duration * SECOND);
    this.#timeout = Math.round(plan.timeout * SECOND);
    this.#burstSize = plan.burstSize ?? 1;
    this.#count = Math.max(1, Math.round(plan.rate * plan.duration));
    this.#isOver = isOver;
    this.#heads = Array.from({ length: Math.min(nodes, plan.concurrency) }, (_, queue) => queue);
    this.#isRefusing = this.#heads.map(() => false);
    this.failover = plan.clientFailover
      ? new Failover(this.#heads.length, this.#timeout, plan.faults.length > 0)
      : undefined;
  }

  get arrivals(): Arrivals {
    const unsent = [...this.#unsent];
    for (const head of this.#heads)
      for (let request = head; request < this.#count; request += this.#heads.length)
        unsent.push(this.dueTime(request));
    const [from, until] = [this.#from, this.#from + this.#duration];
    return {
      from,
      until,
      sent: this.#sent,
      queued: this.#queued,
      unsent,
      heldBack: this.#heldBack,
      ...(this.failover && { retries: this.failover.retries }),
    };
  }

  /** Starts the operations of a workload when they are due. */
  pace(operations: OpGenerator): OpGenerator {
    return new Paced(operations, this, undefined);
  }

  /** The oldest request of each queue that has not timed out yet, oldest first. Some are not due yet. */
  heads(now: Nanos): number[] {
    const heads: number[] = [];
    for (let request of this.#heads) {
      while (this.dueTime(request) + this.#timeout <= now) request += this.#heads.length;
      // Only further requests show the clients that a node serves again, so the load outlasts the wait for a retry.
      if (request < this.#count || !this.#isOver(now) || this.failover?.hasWaiting) heads.push(request);
    }
    return heads.sort((a, b) => a - b);
  }

  /** The gaps are a little shorter than the rate says, so that the requests drift against the system's timers. */
  dueTime(request: number): Nanos {
    const first = request - (request % this.#burstSize);
    const due = Math.round(((first + 1) * this.#duration) / (this.#count + 1));
    // The last planned burst must not take requests of the overtime along.
    return this.#from + (request < this.#count ? due : Math.max(due, this.#duration));
  }

  /** The free threads that may send the request. */
  sendersOf(request: number, free: readonly Thread[]): readonly Thread[] {
    const queue = request % this.#heads.length;
    const own = this.threadsOf(queue, free);
    return own.length === 0 && (this.#isRefusing[queue] || this.failover?.isAvoided(queue)) ? free : own;
  }

  threadsOf(queue: number, among: readonly Thread[]): readonly Thread[] {
    return among.filter((thread) => thread % this.#heads.length === queue);
  }

  /** The request is due, and none of the threads that may send it is free. */
  noteBusy(request: number, now: Nanos): void {
    this.#busyAt.set(request % this.#heads.length, now);
  }

  /** The workload has no use for the request, nor for the others of its queue that are due. */
  holdBack(request: number, now: Nanos): void {
    this.#advance(
      request,
      (each) => this.dueTime(each) <= now,
      () => this.#heldBack++,
    );
  }

  /** The workload has ended. */
  holdBackAll(): void {
    for (const head of this.#heads) this.holdBack(head, this.#from + this.#duration);
  }

  /** Takes an event of a client. An invocation is that of `request`. */
  record(event: Op, thread: Thread, request: number | OpenRequest | undefined): void {
    if (event.type !== "invoke") {
      const elapsed = event.time - (this.#sentAt.get(thread) ?? event.time);
      const isRefused = event.type !== "ok" && !hasTimedOut(elapsed, this.#timeout);
      this.#isRefusing[thread % this.#heads.length] = isRefused;
      this.failover?.complete(event, thread);
    } else if (typeof request === "object") {
      this.#sentAt.set(thread, event.time);
      this.failover?.retry(event, thread, request);
    } else if (request !== undefined) {
      this.failover?.begin(event, thread, request < this.#count ? this.dueTime(request) + this.#timeout : 0);
      this.#sentAt.set(thread, event.time);
      const busyAt = this.#busyAt.get(request % this.#heads.length) ?? -Infinity;
      if (this.dueTime(request) <= busyAt) this.#queued.add(event.index);
      this.#advance(
        request,
        (each) => each <= request,
        (each, due) => (each === request ? this.#sent.set(event.index, due) : this.#unsent.push(due)),
      );
    }
  }

  /** Removes requests from the queue of `request` while they `leave`, and notes those of the planned duration. */
  #advance(
    request: number,
    leaves: (each: number) => boolean,
    note: (each: number, due: Nanos) => unknown,
  ): void {
    const queue = request % this.#heads.length;
    let head = this.#heads[queue] as number;
    for (; leaves(head); head += this.#heads.length) if (head < this.#count) note(head, this.dueTime(head));
    this.#heads[queue] = head;
  }
}

/** How often a workload is asked for an operation, until the operation has the function of the request to retry. */
const DRAWS = 40;

/**
 * It remembers the request that it has just started. A step that starts one may be discarded, so the queues learn of it
 * only from the invocation. A step that waits is always taken.
 */
class Paced extends Wrapper<Signature, ArrivalQueues, number | OpenRequest | undefined> {
  next(context: Context): Step {
    const look = this.settings.failover?.advance(context.time);
    if (look === undefined) return this.#firstAttempt(context);
    const step = this.#retry(context) ?? this.#firstAttempt(context);
    if (step.kind === "done") return { kind: "wait", until: look, rest: this };
    return step.kind === "wait" ? { ...step, until: Math.min(look, step.until ?? look) } : step;
  }

  #retry(context: Context): Step | undefined {
    const { time, threads, free } = context;
    for (const [request, node] of this.settings.failover?.choices(time) ?? []) {
      const senders = this.settings.threadsOf(node, free);
      for (let draw = 0; draw < DRAWS && senders.length > 0; draw++) {
        const step = this.inner.next(restricted(context, `retry ${node} ${draw}`, threads, senders));
        if (step.kind !== "op" || step.at > time) break;
        if (step.call.f === request.f) return this.pass(step, request);
      }
    }
    return undefined;
  }

  #firstAttempt(context: Context): Step {
    const { time, threads, free } = context;
    const queues = this.settings;
    const heads = queues.heads(time);
    if (heads.length === 0) return { kind: "done" };
    for (const request of heads) {
      const due = queues.dueTime(request);
      if (due > time) return { kind: "wait", until: due, rest: this };
      const senders = queues.sendersOf(request, free);
      if (senders.length === 0) {
        queues.noteBusy(request, time);
        continue;
      }
      const isReady = (step: Step): boolean => step.kind === "op" && step.at <= time;
      // Threads may have different roles, so those of other nodes may have work when this node's have none.
      let step = this.inner.next(restricted(context, "queue", threads, senders));
      if (!isReady(step) && senders.length < free.length) step = this.inner.next(context);
      if (isReady(step)) return this.pass(step, request);
      if (step.kind === "done") {
        queues.holdBackAll();
        return step;
      }
      queues.holdBack(request, time);
      return { kind: "wait", until: time, rest: step.kind === "wait" ? this.with(step.rest) : this };
    }
    return { kind: "wait", rest: this };
  }

  override update(context: Context, event: Op): OpGenerator {
    this.settings.record(event, context.thread(event.process), this.memory);
    return super.update(context, event);
  }
}
