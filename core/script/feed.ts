/** The calls of a script that have yet to start, as a generator. The player adds to them while the run goes on. */
import type { Context, OpGenerator, Step } from "../generator/generator.ts";
import { fields } from "../history/fault-spans.ts";
import { type Call, type Nanos, NEMESIS, type Op, type Process, type Thread } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";

interface Entry {
  readonly at: Nanos;
  /** The first of them that is free makes the call. */
  readonly threads: readonly Thread[];
  readonly call: Call;
  readonly done?: (completion: Op) => void;
}

/** An open feed is woken, so it only has to name some time. */
const IDLING: Nanos = 3_600 * SECOND;

export class Feed implements OpGenerator {
  /** The index of the last event at which a fault took effect or was healed. */
  lastFault = -1;
  /** For each completion of the nemesis, the index of its invocation. */
  readonly invocations = new WeakMap<Op, number>();
  #invoked = -1;
  readonly #wake: () => void;
  readonly #queue: Entry[] = [];
  readonly #running = new Map<Process, (completion: Op) => void>();
  #end: { readonly error?: unknown } | undefined;

  /** `wake` makes the runner ask again. */
  constructor(wake: () => void) {
    this.#wake = wake;
  }

  get isOpen(): boolean {
    return this.#end === undefined;
  }

  /** Adds a call whose outcome nothing waits for. Calls must come in the order of their times. */
  add(at: Nanos, thread: Thread, call: Call): void {
    this.#queue.push({ at, threads: [thread], call });
  }

  /** Resolves to the completion. */
  perform(threads: readonly Thread[], call: Call): Promise<Op> {
    return new Promise((done) => {
      this.#queue.push({ at: 0, threads, call, done });
      this.#wake();
    });
  }

  /** The same if one of the threads is free now. Otherwise it makes no call. */
  performNow(threads: readonly Thread[], call: Call): Promise<Op> | undefined {
    const completion = this.perform(threads, call);
    if (this.#queue.at(-1)?.call !== call) return completion;
    this.#queue.pop();
    return undefined;
  }

  /** The generator ends after its last call, or throws `error`. */
  close(error?: unknown): void {
    this.#end ??= { error };
    this.#wake();
  }

  /** To be called with each event of the history. */
  record(event: Op): void {
    if (event.process === NEMESIS && event.type === "invoke") this.#invoked = event.index;
    if (event.type === "invoke") return;
    if (event.process === NEMESIS) this.invocations.set(event, this.#invoked);
    if (event.process === NEMESIS && fields(event.value).awaits === undefined) this.lastFault = event.index;
    this.#running.get(event.process)?.(event);
    this.#running.delete(event.process);
  }

  next({ time, free }: Context): Step {
    if (this.#end?.error !== undefined) throw this.#end.error;
    for (const entry of this.#queue) {
      const thread = entry.threads.find((each) => free.includes(each));
      if (thread !== undefined)
        return {
          kind: "op",
          at: Math.max(time, entry.at),
          thread,
          call: entry.call,
          rest: this.#after(entry),
        };
    }
    if (this.isOpen) return { kind: "wait", until: time + IDLING, rest: this };
    return this.#queue.length > 0 ? { kind: "wait", rest: this } : { kind: "done" };
  }

  update(): OpGenerator {
    return this;
  }

  /** Most steps are discarded. The rest of one that is taken hears of its invocation first. */
  #after(entry: Entry): OpGenerator {
    return {
      next: (context) => this.next(context),
      update: (_, { process }) => {
        this.#queue.splice(this.#queue.indexOf(entry), 1);
        if (entry.done) this.#running.set(process, entry.done);
        return this;
      },
    };
  }
}
