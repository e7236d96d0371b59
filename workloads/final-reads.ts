/** What clients do once every fault is healed. */
import { limit, phases, repeat, untilOk } from "../core/generator/combinators.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import { eachThread } from "../core/generator/threads.ts";
import { sleep } from "../core/generator/timing.ts";
import type { Call, Signature } from "../core/history/op.ts";
import { MILLISECOND } from "../core/runtime/runtime.ts";

export const FINAL_ATTEMPTS = 10;

/** Until it succeeds: the first requests after a power loss are lost, as their connections are half-open. */
export function finalRead<S extends Signature>(read: Call<S>): OpGenerator<S> {
  return untilOk(limit(FINAL_ATTEMPTS, repeat(read)));
}

/** One by every thread. */
export function finalReads<S extends Signature>(read: Call<S>): OpGenerator<S> {
  return eachThread(finalRead(read));
}

export function settled<S extends Signature>(ms: number, final: OpGenerator<S>): OpGenerator<S> {
  return phases<S>(sleep(Math.round(ms * MILLISECOND)), final);
}
