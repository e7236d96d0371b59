/**
 * An operation is written once, as a generator that yields before each system call. `fs.xSync` runs it to its end;
 * `fs.x` and `fs.promises.x` let time pass at each step, in which the node can be killed.
 */
import type { Nanos } from "../../../../core/history/op.ts";
import type { Done } from "../../../../core/runtime/runtime.ts";
import { invalid } from "./errors.ts";

/** Waits for the disk, in one way or the other. */
export interface Barrier {
  /** Throws if it fails. */
  now(): void;
  later(done: Done): void;
}

/** A promise is what the program handed in to be waited for: the next chunk of an iterable. */
export type Steps<T = void> = Generator<Barrier | Promise<unknown> | undefined, T, unknown>;

export interface Scheduler {
  /** A fault may end the process within any step. */
  alive(): boolean;
  /** How long the next system call takes. */
  latency(): Nanos;
  after(delay: Nanos, body: () => void): void;
}

/**
 * Calls `proceed`, at once or after a stall. An operation passes it before its first system call ("start"), before each
 * further one ("middle"), and between its last one and its callback ("end").
 */
export type Gate = (stage: "start" | "middle" | "end", proceed: () => void) => void;

const OPEN: Gate = (_, proceed) => proceed();

export function runNow<T>(steps: Steps<T>, { alive }: Scheduler): T {
  let failure: unknown;
  for (;;) {
    // The program's stack is still there, and it may even catch this.
    if (!alive()) throw new Error("the process has ended");
    const next = failure === undefined ? steps.next() : steps.throw(failure);
    if (next.done === true) {
      if (alive()) return next.value;
      continue;
    }
    failure = undefined;
    try {
      if (next.value instanceof Promise) throw invalid("data", "of type string or an instance of Buffer");
      if (alive()) next.value?.now();
    } catch (error) {
      failure = error;
    }
  }
}

/** What comes before the first step, the check of the arguments, runs at once and may throw. */
export function runLater<T>(
  steps: Steps<T>,
  scheduler: Scheduler,
  done: (error: unknown, result?: T) => void,
  gate: Gate = OPEN,
): void {
  let calls = 0;
  const resume = (error: unknown, value?: unknown): void => {
    if (!scheduler.alive()) return;
    let next: ReturnType<Steps<T>["next"]>;
    try {
      next = error === undefined ? steps.next(value) : steps.throw(error);
    } catch (failure) {
      gate("end", () => done(failure));
      return;
    }
    if (!scheduler.alive()) return;
    if (next.done === true) gate("end", () => done(null, next.value));
    else wait(next.value);
  };
  const wait = (step: Barrier | Promise<unknown> | undefined): void => {
    if (step === undefined)
      scheduler.after(scheduler.latency(), () =>
        gate(calls++ === 0 ? "start" : "middle", () => resume(undefined)),
      );
    else if (step instanceof Promise) step.then((value) => resume(undefined, value), resume);
    else step.later(resume);
  };
  const first = steps.next();
  if (first.done === true) scheduler.after(0, () => done(null, first.value));
  else wait(first.value);
}
