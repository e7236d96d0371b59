/**
 * The contract of operation generators.
 *
 * A generator is an immutable value that answers "what should happen next?". It is asked often and most answers
 * are thrown away, so `next` must be pure: asked twice in the same context, it gives the same answer. Randomness
 * comes from `context.random`, a stream that belongs to the number of events so far.
 */
import type { Call, Nanos, Op, Process, Signature, Thread } from "../history/op.ts";
import type { Random } from "../runtime/random.ts";

/** The state of the run, as a generator sees it. */
export interface Context {
  readonly time: Nanos;
  /** The threads that this generator may use, sorted. They may include the nemesis. */
  readonly threads: readonly Thread[];
  /** The idle ones among `threads`, sorted. */
  readonly free: readonly Thread[];
  /** The process now running on a thread. */
  process(thread: Thread): Process;
  /** The thread that runs, or ran before it was retired, a process. */
  thread(process: Process): Thread;
  /** A stream that gives the same numbers in the same context. Fork it by label before drawing. */
  readonly random: Random;
}

/**
 * What a generator does next: start an operation at a time (`op`), wait until a time or the next event (`wait`), or end
 * (`done`). `rest` is the generator that follows.
 */
export type Step<S extends Signature = Signature> =
  /**
   * Start `call` on `thread` at `at`, which is `context.time` or lies ahead; afterwards go on with `rest`.
   * A step that lies ahead may be thrown away; asked again before `at`, the generator gives the same `at` unless
   * an event made it change its mind.
   */
  | {
      readonly kind: "op";
      readonly at: Nanos;
      readonly thread: Thread;
      readonly call: Call<S>;
      readonly rest: OpGenerator<S>;
    }
  /**
   * Nothing to do before `until`, or before the next event if it is missing. Unlike an op's, this `rest` is always
   * taken up: it is how a generator remembers when it was first asked. `until` may be now: then ask `rest` at once.
   */
  | { readonly kind: "wait"; readonly until?: Nanos; readonly rest: OpGenerator<S> }
  | { readonly kind: "done" };

/** An immutable source of operations, as in Jepsen. Both methods must be pure. */
export interface OpGenerator<S extends Signature = Signature> {
  /**
   * If set, the generator only waits until this time, whatever events occur. The runner then skips the calls of `next`.
   */
  readonly due?: Nanos | undefined;
  next(context: Context): Step<S>;
  /** Gets every invocation and completion, including those of other generators, and returns the updated generator. */
  update(context: Context, event: Op<S>): OpGenerator<S>;
}
