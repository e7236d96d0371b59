/** At the end of a run, clients go on listening to the watches that lack a write, until the checker can decide. */
import { LONGEST_SILENCE, type Standing } from "../checkers/watch/silence.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import { eachThread } from "../core/generator/threads.ts";
import type { Call, Nanos, Process, Signature, Thread } from "../core/history/op.ts";
import { SECOND } from "../core/runtime/runtime.ts";
import { stateful } from "./stateful.ts";

/** How long one operation listens. */
export const LOOK: Nanos = SECOND;
/** A watch may need one bound to begin and one to stall, and a slow watch gets a third. */
const BOUNDS = 3;

export function isAwaited(standing: Standing | undefined): boolean {
  return standing === "behind" || standing === "unproven";
}

/** Whether to listen once more after `looks` looks. One stalled watch decides the verdict. */
export function isUndecided(
  standings: ReadonlyMap<Process, Standing>,
  looks: number,
  bound = LONGEST_SILENCE,
): boolean {
  const all = [...standings.values()];
  return all.some(isAwaited) && !all.includes("stalled") && (looks - BOUNDS) * LOOK <= BOUNDS * bound;
}

/** Each thread makes at most one call. */
export function oneEach<S extends Signature>(
  callOf: (process: Process, thread: Thread) => Call<S> | undefined,
): OpGenerator<S> {
  return eachThread(
    stateful<S, boolean>(false, {
      draw(isDone, thread, _random, context) {
        const call = isDone ? undefined : callOf(context.process(thread), thread);
        return call && { call, memory: true };
      },
    }),
  );
}
