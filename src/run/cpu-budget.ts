/** Limits the simulated runs that follow a verdict. One run may cost minutes, so the limit also holds within a run. */
import { cpuClock } from "../../cluster/cpu-time.ts";
import { UsageError } from "../../core/usage-error.ts";

const POLLING_MS = 250;

export class CpuBudget {
  readonly #refusal: UsageError;
  readonly #interruption: AbortSignal | undefined;
  readonly #clock: () => number;
  #left: number;

  /** Nothing is left once `interruption` is aborted. `clock` gives the CPU-seconds that count. */
  constructor(seconds: number, interruption?: AbortSignal, clock = cpuClock()) {
    this.#clock = clock;
    this.#interruption = interruption;
    this.#left = seconds;
    this.#refusal = new UsageError(`the limit of ${seconds} CPU-seconds is reached; raise --shrink-budget`);
  }

  /** Rejects with UsageError if nothing is left. `work` gets a signal that is aborted with that error. */
  async spend<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const isOver = (used: number): boolean => used >= this.#left || this.#interruption?.aborted === true;
    if (isOver(0)) throw this.#refusal;
    const [before, ending] = [this.#clock(), new AbortController()];
    const used = (): number => this.#clock() - before;
    const timer = setInterval(() => isOver(used()) && ending.abort(this.#refusal), POLLING_MS);
    try {
      return await work(ending.signal);
    } finally {
      clearInterval(timer);
      this.#left -= used();
    }
  }
}

/** The elapsed time and the CPU time that some work has taken. */
export interface Spent {
  readonly seconds: number;
  readonly cpuSeconds: number;
}
