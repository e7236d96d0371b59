/** The final phase of a defined workload: one read at a time, until the state has settled or its time is up. */
import { FINAL, stateKey } from "../../checkers/properties/settling.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { start } from "../../core/generator/source.ts";
import type { Json, Nanos, Op, Signature } from "../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { FINAL_ATTEMPTS } from "../final-reads.ts";

export interface Settling {
  readonly within: Nanos;
  readonly stable: Nanos;
  holds(state: Json): boolean;
  /** Whether a state is wrong in a way that waiting cannot undo. */
  isHopeless?(state: Json): boolean;
}

interface Progress {
  readonly began?: Nanos;
  /** When the last read was invoked. */
  readonly invoked?: Nanos;
  /** The distinct states that were read, and the time at which the last new one appeared. */
  readonly states: readonly string[];
  readonly changed?: Nanos;
  /** The time since which every read has passed the checks. */
  readonly holdsSince?: Nanos | undefined;
  /** The time of the next read, or whether to wait or to end. */
  readonly next: Nanos | "wait" | "end";
  /** How many reads failed after the deadline. */
  readonly failures: number;
}

const FIRST_PAUSE: Nanos = 250 * MILLISECOND;
/** If the state is wrong but still changes after this time, the verdict is unknown. */
const LONGEST_PROGRESS: Nanos = 300 * SECOND;
/** A script repeats the times of the reads, while the recovery before them may take longer than it did. */
const MARGIN = 1.1;

export function polling(
  settling: Settling,
  progress: Progress = { next: 0, failures: 0, states: [] },
): OpGenerator {
  const self: OpGenerator = {
    next(context): Step<Signature> {
      const { next, began = context.time } = progress;
      if (next === "end") return { kind: "done" };
      if (next === "wait") return { kind: "wait", rest: self };
      if (next > context.time) return { kind: "wait", until: next, rest: self };
      return start(
        context,
        { f: FINAL, value: null },
        polling(settling, { ...progress, began, invoked: context.time, next: "wait" }),
        self,
      );
    },
    update: (context, event) =>
      event.f === FINAL && event.type !== "invoke"
        ? polling(settling, after(settling, progress, event, context))
        : self,
  };
  return self;
}

function after(settling: Settling, before: Progress, read: Op, { time }: Context): Progress {
  const { within, stable, holds, isHopeless } = settling;
  const state = read.type === "ok" ? stateKey(read.value) : undefined;
  const isNew = state !== undefined && !before.states.includes(state);
  const progress = isNew ? { ...before, states: [...before.states, state], changed: time } : before;
  const { began = time, changed = began, invoked = 0 } = progress;
  const deadline = changed + Math.round(within * MARGIN);
  // Pauses grow, since every read is a line of the history and a step of the shrinker.
  const pause = Math.max(FIRST_PAUSE, 2 * (time - changed), Math.round((time - began) / 4));
  const later = Math.min(time + pause, deadline);
  if (read.type !== "ok") {
    const failures = progress.failures + (time >= deadline ? 1 : 0);
    return {
      ...progress,
      failures,
      next: failures >= FINAL_ATTEMPTS ? "end" : time < deadline ? later : time + SECOND,
    };
  }
  if (holds(read.value)) {
    const { holdsSince = time } = progress;
    return { ...progress, holdsSince, next: time >= holdsSince + stable ? "end" : holdsSince + stable };
  }
  // A read that was invoked before the deadline proves nothing, however late it completes.
  const isOver =
    (invoked >= deadline && !isNew) ||
    changed - began > LONGEST_PROGRESS ||
    isHopeless?.(read.value) === true;
  return { ...progress, holdsSince: undefined, next: isOver ? "end" : later };
}
