/**
 * The stall points of one process. A stall delays one completion that may really be late: a job of the thread pool,
 * what another machine has sent, or the exit of a child. Ticks, promises and immediates are never late.
 *
 * Nor can a timer be late while the process goes on, and a lease may rely on that. But the thread can lose its processor
 * just before it sets a timer. All that arrives meanwhile is then handled before that timer fires, however short it is.
 * A callback cannot be suspended halfway, so that point exists only if the timer was the callback's last visible act.
 */
import type { EventLoop } from "../event-loop.ts";
import type { Gate } from "../fs/steps.ts";
import { type Asker, captureAsker } from "./askers.ts";

/** A timer that the program has just set. */
interface NewTimer {
  readonly isPending: boolean;
  /** Starts the timer anew. */
  arm(): void;
}

/** Other events fall within a longer wait without the help of a stall. */
const LONGEST_TIMER_MS = 100;

export class StallPoints {
  readonly #loop: EventLoop;
  #lender: Asker | undefined;
  /** The last visible act of the present callback, if that was to set a short timer. */
  #lastTimer: readonly [NewTimer, Asker] | undefined;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** The code that is running. Undefined unless what it requests may meet a watch, since a stack is costly. */
  asker(): Asker | undefined {
    if (!this.#loop.surroundings.watches.isExpected && !this.#isWatched) return undefined;
    const [own, lender] = [captureAsker(), this.#lender];
    return lender === undefined ? own : () => own() ?? lender();
  }

  /** What Node requests within `body`, with no function of the program on the stack, is named after `asker`. */
  onBehalfOf<Result>(asker: Asker, body: () => Result): Result {
    const outer = this.#lender;
    this.#lender = asker;
    try {
      return body();
    } finally {
      this.#lender = outer;
    }
  }

  /** Whether a stall holds this completion. If so, `resume` runs as a callback when the stall ends. */
  holds(call: string, asker: Asker | undefined, resume: () => void): boolean {
    const loop = this.#loop;
    if (!this.#arrive(call, asker, () => deliver())) return false;
    const deliver = loop.callback(resume);
    return true;
  }

  /** Makes a point of `body`, the callback of what the program is requesting now. */
  late(call: string, body: () => void): () => void {
    const asker = this.asker();
    return asker === undefined ? body : () => this.holds(call, asker, body) || body();
  }

  /** The points of the file operation that the program is requesting now. */
  gate(operation: string): Gate | undefined {
    const asker = this.asker();
    return (
      asker &&
      ((stage, proceed) =>
        this.holds(stage === "start" ? operation : `${stage} of ${operation}`, asker, proceed) || proceed())
    );
  }

  timerSet(timer: NewTimer, delayMs: number): void {
    // Messages and shared memory would show other threads that the callback has gone on.
    if (delayMs > LONGEST_TIMER_MS || !this.#isWatched || this.#loop.agenda !== undefined) return;
    this.#lastTimer = [timer, this.asker() as Asker];
  }

  /** The process has done something whose time matters: it has read a clock, set a timer or made a system call. */
  acted(): void {
    this.#lastTimer = undefined;
  }

  callbackEnded(): void {
    if (this.#lastTimer === undefined) return;
    const [timer, asker] = this.#lastTimer;
    this.#lastTimer = undefined;
    const resume = (): void => {
      timer.arm();
      this.#loop.freeze(false);
    };
    if (timer.isPending && this.#arrive("setTimeout", asker, resume)) this.#loop.freeze(true);
  }

  get #isWatched(): boolean {
    const { surroundings, runtime } = this.#loop;
    return surroundings.watches.isWatched(runtime.node);
  }

  /** `release` becomes an event of the node, so a pause delays it and a kill drops it. */
  #arrive(call: string, asker: Asker | undefined, release: () => void): boolean {
    const loop = this.#loop;
    const { watches, scheduler } = loop.surroundings;
    const origin = this.#isWatched && loop.alive && !scheduler.isNested ? asker?.() : undefined;
    if (origin === undefined) return false;
    return watches.holds(loop.runtime.node, { call, ...origin }, () => loop.timer(0, release));
  }
}
