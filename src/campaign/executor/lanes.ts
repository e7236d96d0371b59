/** `Executor.saturate` for a fixed number of jobs. */
export class Lanes {
  /** How many trials may run at once. */
  readonly count: number;
  readonly #jobs: number;
  #occupied = 0;
  readonly #waiting: (() => void)[] = [];

  /** With a `spare` lane, one more trial may begin as soon as another has released its job. */
  constructor(jobs: number, spare = false) {
    this.#jobs = jobs;
    this.count = jobs + (spare ? 1 : 0);
  }

  /** Takes a job for a trial. The returned function releases it, and is safe to call twice. */
  occupy(): () => void {
    let isHeld = true;
    this.#occupied++;
    return () => {
      if (isHeld) this.#occupied--;
      isHeld = false;
      for (const wake of this.#waiting.splice(0)) wake();
    };
  }

  async saturate(step: () => Promise<boolean>): Promise<void> {
    const lane = async (): Promise<void> => {
      do {
        while (this.#occupied >= this.#jobs) await new Promise<void>((wake) => this.#waiting.push(wake));
      } while (await step());
    };
    await Promise.all(Array.from({ length: this.count }, lane));
  }
}
