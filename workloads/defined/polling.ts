/** The final phase of a defined workload: one read at a time, until the state has settled or its time is up. */
import { FINAL } from "../../checkers/properties/settling.ts";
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
  /** Since when every read has held. */
  readonly holdsSince?: Nanos | undefined;
  /** When the next read is due, or what else there is to do. */
  readonly next: Nanos | "wait" | "end";
  /** Failed reads after the deadline. */
  readonly failures: number;
}

const FIRST_PAUSE: Nanos = 250 * MILLISECOND;
/** A script repeats the times of the reads, while the recovery before them may take longer than it did. */
const MARGIN = 1.1;

export function polling(settling: Settling, progress: Progress = { next: 0, failures: 0 }): OpGenerator {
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

function after(
  { within, stable, holds, isHopeless }: Settling,
  progress: Progress,
  read: Op,
  { time }: Context,
): Progress {
  const { began = time } = progress;
  const deadline = began + Math.round(within * MARGIN);
  // Pauses double, since every read is a line of the history and a step of the shrinker.
  const later = time + Math.max(FIRST_PAUSE, time - began);
  if (read.type !== "ok") {
    const failures = progress.failures + (time >= deadline ? 1 : 0);
    const next = time < deadline ? Math.min(later, deadline) : time + SECOND;
    return { ...progress, failures, next: failures < FINAL_ATTEMPTS ? next : "end" };
  }
  if (holds(read.value)) {
    const { holdsSince = time } = progress;
    return { ...progress, holdsSince, next: time >= holdsSince + stable ? "end" : holdsSince + stable };
  }
  // A read that was invoked before the deadline proves nothing, however late it completes.
  const next =
    (progress.invoked ?? 0) >= deadline || isHopeless?.(read.value) ? "end" : Math.min(later, deadline);
  return { ...progress, holdsSince: undefined, next };
}
