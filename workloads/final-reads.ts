/** What clients do once every fault is healed. */

import { concat, concurrencyLimit, limit, phases, repeat, untilOk } from "../core/generator/combinators.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import { eachThread, onThreads } from "../core/generator/threads.ts";
import { sleep } from "../core/generator/timing.ts";
import type { Call, Nanos, Op, Signature } from "../core/history/op.ts";
import { isResponse } from "../core/result/error-kinds.ts";
import { MILLISECOND } from "../core/runtime/runtime.ts";
import { stateful } from "./stateful.ts";

export const FINAL_ATTEMPTS = 10;

/** Until it succeeds: the first requests after a power loss are lost, as their connections are half-open. */
export function finalRead<S extends Signature>(read: Call<S>, attempts = FINAL_ATTEMPTS): OpGenerator<S> {
  return untilOk(limit(attempts, repeat(read)));
}

/** One by every thread. */
export function finalReads<S extends Signature>(read: Call<S>, attempts?: number): OpGenerator<S> {
  return eachThread(finalRead(read, attempts));
}

/** One after another, each by any thread. */
export function inTurn<S extends Signature>(reads: readonly Call<S>[]): OpGenerator<S> {
  return concurrencyLimit(1, concat(...reads.map((read) => finalRead(read))));
}

interface Persistence<S extends Signature, State> {
  /** It gives up once so many calls in a row have not succeeded. */
  readonly attempts: number;
  /** It gives up sooner if the node itself has refused so many. */
  readonly refusals?: number;
  /** The time from the end of one call to the next. */
  readonly pause?: Nanos;
  /** Undefined once it is done. */
  call(state: State): Call<S> | undefined;
  after(state: State, success: Op<S> & { readonly type: "ok" }): State;
}

/** Calls that each depend on the successes so far. It is for one thread at a time. */
export function persisting<S extends Signature, State>(
  first: State,
  { attempts, refusals = attempts, pause = 0, call, after }: Persistence<S, State>,
): OpGenerator<S> {
  const start = { state: first, failures: 0, due: 0 };
  return stateful<S, typeof start>(start, {
    draw(memory, _thread, _random, { time }) {
      const next = memory.failures < attempts ? call(memory.state) : undefined;
      return next && (time < memory.due ? { until: memory.due } : { call: next, memory });
    },
    learn(memory, event, { time }) {
      const { state, failures } = memory;
      if (event.type === "invoke" || event.f !== call(state)?.f) return memory;
      if (event.type !== "ok") {
        const weight = refusals < attempts && isResponse(event) ? attempts / refusals : 1;
        return { state, failures: failures + weight, due: time + pause };
      }
      return { state: after(state, event as Op<S> & { type: "ok" }), failures: 0, due: time + pause };
    },
  });
}

/** One thread of each replica makes all reads. They share the attempts, since a standby may refuse every one. */
export function onEachReplica<S extends Signature>(
  replicas: number,
  reads: readonly Call<S>[],
  attempts = FINAL_ATTEMPTS,
  refusals = attempts,
): OpGenerator<S> {
  const reader = persisting<S, number>(0, {
    attempts,
    refusals,
    call: (done) => reads[done],
    after: (done) => done + 1,
  });
  return onThreads((thread) => thread >= 0 && thread < replicas, eachThread(reader));
}

export function settled<S extends Signature>(ms: number, final: OpGenerator<S>): OpGenerator<S> {
  return phases<S>(sleep(Math.round(ms * MILLISECOND)), final);
}
