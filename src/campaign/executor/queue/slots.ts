import type { Cutoff } from "../../../../core/runtime/cutoff.ts";

/** The jobs of a worker, which all its campaigns share: first come, first served. */
export class Slots {
  readonly #waiting: { readonly count: number; readonly begin: () => void }[] = [];
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  /** Runs `work` once `count` slots are free. After the cut it waits no longer, since the work then ends at once. */
  async use<T>(count: number, work: () => Promise<T>, cutoff?: Cutoff): Promise<T> {
    let stopListening: (() => void) | undefined;
    await new Promise<void>((begin) => {
      const waiter = { count, begin };
      this.#waiting.push(waiter);
      this.#admit();
      stopListening = cutoff?.onCut(() => {
        if (!this.#waiting.includes(waiter)) return;
        this.#waiting.splice(this.#waiting.indexOf(waiter), 1);
        this.#free -= count;
        begin();
      });
    });
    stopListening?.();
    try {
      return await work();
    } finally {
      this.#free += count;
      this.#admit();
    }
  }

  #admit(): void {
    for (
      let next = this.#waiting[0];
      next !== undefined && next.count <= this.#free;
      next = this.#waiting[0]
    ) {
      this.#waiting.shift();
      this.#free -= next.count;
      next.begin();
    }
  }
}
