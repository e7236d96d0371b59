/** `Executor.saturate` for workers that come and go. */
export class Lanes {
  readonly done: Promise<void>;
  readonly #step: () => Promise<boolean>;
  #settle = { resolve: (): void => {}, reject: (_: unknown): void => {} };
  #wanted = 0;
  #running = 0;
  #isOver = false;

  constructor(step: () => Promise<boolean>) {
    this.#step = step;
    this.done = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
    });
  }

  /** Sets the number of lanes, at least 1. New lanes start at once, and surplus lanes end after their current step. */
  resize(count: number): void {
    const grows = count > this.#wanted;
    this.#wanted = count;
    if (!grows || this.#isOver) return;
    const added = Math.max(0, count - this.#running);
    this.#running += added;
    for (let i = 0; i < added; i++) this.#lane().catch((error) => this.fail(error));
  }

  fail(error: unknown): void {
    this.#isOver = true;
    this.#settle.reject(error);
  }

  async #lane(): Promise<void> {
    while ((await this.#step()) && !this.#isOver && this.#running <= this.#wanted);
    if (--this.#running > 0) return;
    this.#isOver = true;
    this.#settle.resolve();
  }
}
