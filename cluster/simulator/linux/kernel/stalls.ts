/** Holds one thread of a program before a system call or a clock read, while the others run and time passes. */
import type { StallPoint } from "../../../../core/runtime/stalls.ts";
import type { Thread, Wait } from "./thread.ts";

interface Watch {
  readonly holds: (point: StallPoint) => boolean;
  isOver: boolean;
  /** Set once it holds a thread. */
  wake?: () => void;
}

/** The watches of one node. They outlast its kernels. */
export class StallWatches {
  /** The watches that hold no thread yet. */
  readonly #looking = new Set<Watch>();
  readonly #pointOf: (thread: Thread) => StallPoint | undefined;

  /** `pointOf` names the point at which a thread has stopped, if it can be held there. */
  constructor(pointOf: (thread: Thread) => StallPoint | undefined) {
    this.#pointOf = pointOf;
  }

  /** Whether every call and every clock read has to stop. */
  get isLooking(): boolean {
    return this.#looking.size > 0;
  }

  add(holds: Watch["holds"]): () => void {
    const watch: Watch = { holds, isOver: false };
    this.#looking.add(watch);
    return () => {
      this.#looking.delete(watch);
      watch.isOver = true;
      watch.wake?.();
    };
  }

  /** Returns what the thread has to wait for before its call, if it is held. No signal ends that wait. */
  before(thread: Thread): Wait | undefined {
    const point = thread.task.isAhead ? undefined : this.#pointOf(thread);
    const watch = point && [...this.#looking].find(({ holds }) => holds(point));
    if (watch === undefined) return undefined;
    this.#looking.delete(watch);
    watch.wake = () => thread.kernel.wake();
    return { until: () => watch.isOver };
  }
}
